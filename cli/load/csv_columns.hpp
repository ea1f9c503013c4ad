// Decides the type of each CSV column from all its values. With one type for all values,
// WHERE price > 100 and ORDER BY price work as expected.
#pragma once
#include "load/csv_reader.hpp"
#include "load/file_options.hpp"

#include <debros/debros.hpp>

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace cli
{

enum class CsvType {
    unknown, // there is no value, or it is not decided yet
    integer,
    real,
    text,
    number, // the column exists and is declared so; it also accepts text
    blob,   // the same
    any     // the same; it converts nothing itself
};

class CsvColumn
{
  public:
    // `declared` and `affinity` are those of the column when the table already exists.
    explicit CsvColumn(std::string name, CsvType declared = CsvType::unknown,
                       Affinity affinity = Affinity::none)
        : name(std::move(name)), declared(declared), affinity(affinity)
    {
    }

    void add(const CsvField &field, size_t line);

    std::string name;
    CsvType declared;
    Affinity affinity;
    bool is_searched = false; // then 1.10 is not 1.1
    bool has_value = false;

    // How the values read when '.' or when ',' is the decimal mark.
    struct Reading {
        std::uint64_t numbers = 0;
        std::uint64_t others = 0;
        bool has_real = false;
        bool has_wide = false; // there is an integer that a real cannot represent
        size_t line = 0; // line of the first value that is not a number,
        std::string text;      // and its text
        size_t changed_line = 0; // the same for a number that loses digits
        std::string changed;
    };
    const Reading &as(char mark) const
    {
        return readings_[mark == ','];
    }
    // Whether its numbers can be read with this mark.
    bool fits(char mark) const;
    // All values are true or false.
    bool has_truths(char mark) const;
    std::uint64_t truths = 0;
    // The first word such as n/a, which becomes NULL in a column of numbers.
    size_t missing_line = 0;
    std::string missing;
    // The first number that both marks can read, such as 1.234; else one such as 12,50.
    bool is_ambiguous = false;
    size_t unclear_line = 0;
    std::string unclear;

  private:
    static void read(Reading &reading, const std::optional<debros::Value> &number,
                     const std::string &text, size_t line);
    void look_for_lost_digits(const std::string &text, size_t line);
    std::array<Reading, 2> readings_;
    std::uint64_t n_numbers_ = 0; // with any mark
};

// The decimal mark of the file. `given` is the user's choice, 0: none. Throws Failure
// when the file does not show it clearly.
char decimal_mark(const std::vector<CsvColumn> &columns, char delimiter, char given);

CsvType type_of(const CsvColumn &column, char mark);
// A note for the user about a column with numbers, or with values that look like numbers;
// "": none.
std::string note_of(const CsvColumn &column, CsvType type, char mark);
debros::Value value_of(const CsvField &field, CsvType type, char mark);

} // namespace cli
