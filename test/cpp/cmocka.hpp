// cmocka for C++: its header has no extern "C" of its own.
#pragma once
#include <csetjmp>
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <ios> // it has a fail(), which is a macro in cmocka
extern "C" {
#include <cmocka.h>
}
#include "../lib/main.h"
