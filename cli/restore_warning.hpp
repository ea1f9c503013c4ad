// What the commands that restore a backup say about versions and lock numbers.
#pragma once

#include <debros/debros.hpp>

#include <iostream>

namespace cli
{

inline void warn_if_numbers_may_fall(const debros::BackupResult &restored)
{
    if (restored.numbers_may_fall) {
        std::cerr << "debros: warning: new versions and lock numbers can be below those "
                     "that the namespace of the backup has given out. Let your programs "
                     "forget the old ones. Or check the clock, and restore into a new "
                     "cluster from `debros init --for-restore`\n";
    }
}

} // namespace cli
