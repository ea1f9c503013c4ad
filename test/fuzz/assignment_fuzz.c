/* The text of an assignment: its state, its member, and the words of the recoveries. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/bytes.h"
#include "base/check.h"
#include "base/reader.h"
#include "cluster/directory.h"
#include "fuzz.h"

/* Whether a word of the text is this number, with or without zeros before it. */
static bool has_number(debros_bytes text, uint64_t number)
{
    char digits[24];
    struct dbr_reader reader;
    (void)snprintf(digits, sizeof(digits), "%" PRIu64, number);
    dbr_reader_init(&reader, text);
    while (dbr_reader_left(&reader) > 0) {
        debros_bytes word = dbr_reader_until(&reader, ' ');
        while (word.len > 1 && word.data[0] == '0') {
            word = dbr_bytes(word.data + 1, word.len - 1);
        }
        if (dbr_bytes_equal(word, dbr_bytes_str(digits))) {
            return true;
        }
    }
    return false;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct dbr_assignment assignment;
    if (!dbr_assignment_parse(&assignment, dbr_bytes(data, size))) {
        return 0;
    }
    /* Only the exact words delete a folder, or choose the data of a successor. */
    bool has_left = size >= 5 && memcmp(data, "left ", 5) == 0;
    dbr_assert((assignment.state == DBR_ASSIGNMENT_LEFT) == has_left);
    dbr_assert(assignment.founds_successor
                   ? has_number(dbr_bytes(data, size), assignment.successor_of)
                   : assignment.successor_of == 0);
    return 0;
}
