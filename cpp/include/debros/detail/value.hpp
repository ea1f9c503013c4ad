// SQL values, statements and result rows. All types here own their memory.
#pragma once
#include "error.hpp"

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

namespace debros
{

struct Blob {
    std::vector<std::uint8_t> bytes;

    bool operator==(const Blob &other) const
    {
        return bytes == other.bytes;
    }
};

namespace detail
{

class WrongType : public std::bad_variant_access
{
  public:
    explicit WrongType(const std::string &text) : text_(text)
    {
    }
    const char *what() const noexcept override
    {
        return text_.what();
    }

  private:
    std::runtime_error text_; // its copy cannot throw
};

inline void check_index(const char *noun, std::size_t index, std::size_t count)
{
    if (index >= count) {
        throw std::out_of_range(std::string("no ") + noun + " " + std::to_string(index) +
                                ": the result has " + std::to_string(count) +
                                ", counted from 0");
    }
}

inline std::size_t find_column(const std::string *names, std::size_t count,
                               std::string_view name)
{
    for (std::size_t i = 0; i < count; i++) {
        if (names[i] == name) {
            return i;
        }
    }
    throw std::out_of_range("no column " + std::string(name));
}

} // namespace detail

// NULL, a 64-bit integer, a double, UTF-8 text or a blob.
class Value
{
    template <typename N>
    static constexpr bool always_fits = std::is_floating_point_v<N> || sizeof(N) <= 8;

  public:
    using Variant = std::variant<std::nullptr_t, std::int64_t, double, std::string, Blob>;

    Value() noexcept : variant_(nullptr)
    {
    }
    Value(std::nullptr_t) noexcept : variant_(nullptr)
    {
    }
    template <typename N, std::enable_if_t<std::is_arithmetic_v<N>, int> = 0>
    Value(N number) noexcept(always_fits<N>) : variant_(widen(number))
    {
        static_assert(std::is_floating_point_v<N> || sizeof(N) < 8 || std::is_signed_v<N>,
                      "SQL integers are signed: cast to std::int64_t");
        if constexpr (std::is_floating_point_v<N>) {
            double real = widen(number);
            bool fits = real >= -0x1p63 && real < 0x1p63;
            converted_.integer = fits ? static_cast<std::int64_t>(real) : 0;
        } else {
            converted_.real = static_cast<double>(number);
        }
    }
    Value(std::string text) : variant_(std::move(text))
    {
    }
    Value(std::string_view text) : variant_(std::string(text))
    {
    }
    Value(const char *text) : variant_(std::string(text))
    {
    }
    Value(Blob blob) : variant_(std::move(blob))
    {
    }

    const Variant &variant() const noexcept
    {
        return variant_;
    }
    bool is_null() const noexcept
    {
        return is<std::nullptr_t>();
    }
    // T is one of the types above.
    template <typename T> bool is() const noexcept
    {
        return std::holds_alternative<T>(variant_);
    }
    // An integer is also a double, and a double without a fraction also an integer,
    // because SQLite stores 12.0 in either way. For a value of another type it throws
    // std::bad_variant_access.
    template <typename T> const T &as() const &
    {
        if (const T *exact = std::get_if<T>(&variant_)) {
            return *exact;
        }
        if constexpr (std::is_same_v<T, double>) {
            if (is<std::int64_t>()) {
                return converted_.real;
            }
        } else if constexpr (std::is_same_v<T, std::int64_t>) {
            const double *real = std::get_if<double>(&variant_);
            if (real && *real == static_cast<double>(converted_.integer)) {
                return converted_.integer;
            }
        }
        refuse(Variant(std::in_place_type<T>).index());
    }
    // A reference into a temporary value would dangle.
    template <typename T> T as() &&
    {
        return as<T>();
    }
    bool operator==(const Value &other) const
    {
        return variant_ == other.variant_;
    }

  private:
    template <typename N> static auto widen(N number) noexcept(always_fits<N>)
    {
        if constexpr (!always_fits<N>) {
            if (number != static_cast<std::int64_t>(number)) {
                throw std::out_of_range("an SQL integer has 64 bits: store it as a text");
            }
        }
        using Wide =
            std::conditional_t<std::is_floating_point_v<N>, double, std::int64_t>;
        return static_cast<Wide>(number);
    }
    [[noreturn]] void refuse(std::size_t wanted) const
    {
        const char *names[] = {"NULL", "an integer", "a double", "a text", "a blob"};
        throw detail::WrongType(std::string("the value is ") + names[variant_.index()] +
                                ", not " + names[wanted] +
                                ": check it with is_null() or is(), or use CAST");
    }

    Variant variant_;
    // A number in the other type, because as() returns a reference.
    union {
        std::int64_t integer;
        double real;
    } converted_{};
};

// One SQL statement with its parameters.
struct Statement {
    std::string sql;
    std::vector<Value> params;

    Statement(std::string text, std::vector<Value> values = {})
        : sql(std::move(text)), params(std::move(values))
    {
    }
    Statement(const char *text) : sql(text)
    {
    }
};

// The result of one statement. Cells are stored row by row.
struct Rows {
    std::vector<std::string> columns; // names
    std::vector<std::string> types; // declared types; "": none
    std::vector<Value> cells;
    std::size_t n_rows = 0;
    std::int64_t rows_affected = 0;
    std::int64_t last_insert_id = 0;
    std::uint64_t index = 0; // log index of the write, or of the data that was read

    Rows() = default;
    Rows(std::vector<std::string> names, std::vector<std::string> declared = {},
         std::vector<Value> values = {}, std::size_t count = 0, std::int64_t affected = 0,
         std::int64_t insert_id = 0, std::uint64_t log_index = 0)
        : columns(std::move(names)), types(std::move(declared)), cells(std::move(values)),
          n_rows(count), rows_affected(affected), last_insert_id(insert_id),
          index(log_index)
    {
    }
    Rows(const Rows &other)
        : Rows(other.columns, other.types, other.cells, other.n_rows, other.rows_affected,
               other.last_insert_id, other.index)
    {
    }
    Rows(Rows &&) noexcept = default;
    Rows &operator=(Rows other) noexcept
    {
        columns.swap(other.columns);
        types.swap(other.types);
        cells.swap(other.cells);
        storage_.swap(other.storage_);
        n_rows = other.n_rows;
        rows_affected = other.rows_affected;
        last_insert_id = other.last_insert_id;
        index = other.index;
        return *this;
    }
    ~Rows()
    {
        if (storage_) { // the items keep their addresses
            storage_->columns.swap(columns);
            storage_->cells.swap(cells);
        }
    }

    // One row. It keeps the memory of its whole result alive, so it may outlive the Rows
    // object. Do not resize `cells` or `columns` while you have a row. A wrong index or
    // name throws std::out_of_range.
    class Row
    {
      public:
        Row(const Rows &rows, std::size_t row)
            : storage_(rows.storage_), names_(rows.columns.data()),
              size_(rows.columns.size())
        {
            detail::check_index("row", row,
                                size_ ? rows.cells.size() / size_ : rows.n_rows);
            cells_ = rows.cells.data() + row * size_;
        }
        std::size_t size() const noexcept
        {
            return size_;
        }
        const Value &operator[](std::size_t column) const
        {
            detail::check_index("column", column, size_);
            return cells_[column];
        }
        const Value &operator[](std::string_view name) const
        {
            return cells_[detail::find_column(names_, size_, name)];
        }

      private:
        std::shared_ptr<const void> storage_;
        const std::string *names_;
        std::size_t size_;
        const Value *cells_ = nullptr;
    };

    // A row of a temporary result. If it is temporary too, it returns copies, so
    // `const auto &value = query().get()[0][0]` does not dangle.
    class DetachedRow : public Row
    {
      public:
        DetachedRow(Row row) : Row(std::move(row))
        {
        }
        const Value &operator[](std::size_t column) const &
        {
            return Row::operator[](column);
        }
        const Value &operator[](std::string_view name) const &
        {
            return Row::operator[](name);
        }
        Value operator[](std::size_t column) &&
        {
            return Row::operator[](column);
        }
        Value operator[](std::string_view name) &&
        {
            return Row::operator[](name);
        }
    };

    class Iterator
    {
      public:
        Iterator(const Rows &rows, std::size_t row) : rows_(&rows), row_(row)
        {
        }
        Row operator*() const
        {
            return Row(*rows_, row_);
        }
        Iterator &operator++()
        {
            ++row_;
            return *this;
        }
        bool operator!=(const Iterator &other) const
        {
            return row_ != other.row_;
        }

      private:
        const Rows *rows_;
        std::size_t row_;
    };

    std::size_t size() const noexcept
    {
        return n_rows;
    }
    bool empty() const noexcept
    {
        return n_rows == 0;
    }
    DetachedRow operator[](std::size_t row) &&
    {
        return Row(*this, row);
    }
    Row operator[](std::size_t row) const &
    {
        return Row(*this, row);
    }
    Iterator begin() const
    {
        return Iterator(*this, 0);
    }
    Iterator end() const
    {
        return Iterator(*this, n_rows);
    }
    std::size_t column(std::string_view name) const
    {
        return detail::find_column(columns.data(), columns.size(), name);
    }

  private:
    // Takes the vectors at the end of this object, for the rows that still exist.
    struct Storage {
        std::vector<std::string> columns;
        std::vector<Value> cells;
    };
    std::shared_ptr<Storage> storage_ = std::make_shared<Storage>();
};

namespace detail
{

inline std::string text(const char *borrowed)
{
    return borrowed ? borrowed : "";
}

inline debros_bytes view(const void *data, std::size_t len)
{
    return {static_cast<const std::uint8_t *>(data), len};
}

// The items that a C request points to. They are created once, because a separate vector
// for each type takes long to compile.
template <typename T> class Array
{
  public:
    Array() = default;
    Array(Array &&other) noexcept : items_(std::exchange(other.items_, nullptr))
    {
    }
    ~Array()
    {
        delete[] items_;
    }
    T *make(std::size_t n)
    {
        items_ = n == 0 ? nullptr : new T[n]();
        return items_;
    }

  private:
    T *items_ = nullptr;
};

// Calls `read` for each item of a C result.
template <typename T, typename Item>
std::vector<T> list(const Item *items, std::size_t n, T (*read)(const Item &))
{
    std::vector<T> out(n);
    for (std::size_t i = 0; i < n; i++) {
        out[i] = read(items[i]);
    }
    return out;
}

// Points into `value`, which must exist longer.
inline debros_value to_c(const Value &value)
{
    debros_value out{};
    if (value.is<std::int64_t>()) {
        out.type = DEBROS_INTEGER;
        out.as.integer = value.as<std::int64_t>();
    } else if (value.is<double>()) {
        out.type = DEBROS_REAL;
        out.as.real = value.as<double>();
    } else if (value.is<std::string>()) {
        const auto &string = value.as<std::string>();
        out.type = DEBROS_TEXT;
        out.as.bytes = view(string.data(), string.size());
    } else if (value.is<Blob>()) {
        const auto &bytes = value.as<Blob>().bytes;
        out.type = DEBROS_BLOB;
        out.as.bytes = view(bytes.data(), bytes.size());
    }
    return out;
}

inline debros_statement to_c(const Statement &statement, debros_value *values)
{
    for (std::size_t i = 0; i < statement.params.size(); i++) {
        values[i] = to_c(statement.params[i]);
    }
    return {c_text(statement.sql), values, statement.params.size()};
}

inline Value from_c(const debros_value &value)
{
    const debros_bytes &bytes = value.as.bytes;
    switch (value.type) {
    case DEBROS_INTEGER:
        return value.as.integer;
    case DEBROS_REAL:
        return value.as.real;
    case DEBROS_TEXT:
        return std::string(bytes.data, bytes.data + bytes.len);
    case DEBROS_BLOB:
        return Blob{{bytes.data, bytes.data + bytes.len}};
    case DEBROS_NULL:
        break;
    }
    return nullptr;
}

inline Rows from_c(const debros_result &result, std::uint64_t index)
{
    Rows rows;
    for (std::size_t c = 0; c < result.n_columns; c++) {
        rows.columns.push_back(text(result.columns[c]));
        rows.types.push_back(result.types ? text(result.types[c]) : "");
    }
    rows.cells.reserve(result.n_rows * result.n_columns);
    for (std::size_t i = 0; i < result.n_rows * result.n_columns; i++) {
        rows.cells.push_back(from_c(result.cells[i]));
    }
    rows.n_rows = result.n_rows;
    rows.rows_affected = result.rows_affected;
    rows.last_insert_id = result.last_insert_id;
    rows.index = index;
    return rows;
}

} // namespace detail
} // namespace debros
