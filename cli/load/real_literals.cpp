#include "load/real_literals.hpp"

#include <algorithm>
#include <cmath>
#include <limits>

namespace cli
{
namespace
{

debros::Value result_for(Cursor &query, const debros::Value &parameter)
{
    query.bind(1, parameter);
    query.next();
    debros::Value result = query.value(0);
    query.reset();
    return result;
}

// An integer times powers of two. None of these steps rounds.
std::string exact_product(double real)
{
    const int bits = std::numeric_limits<double>::digits;
    const int max_step = 62; // 2^62 is an integer of SQLite
    int exponent = 0;
    auto integer =
        static_cast<std::int64_t>(std::ldexp(std::frexp(real, &exponent), bits));
    std::string text = "1.0*" + std::to_string(integer);
    exponent -= bits;
    for (int left = std::abs(exponent); left > 0; left -= max_step) {
        text += exponent < 0 ? '/' : '*';
        text += std::to_string(std::int64_t{1} << std::min(left, max_step));
    }
    return text;
}

} // namespace

RealLiterals::RealLiterals(Database &database)
    : write_(database.query("SELECT quote(?)")),
      read_(database.query("SELECT CAST(? AS REAL)"))
{
}

std::string RealLiterals::of(double real)
{
    if (real == 0 || std::isinf(real)) {
        return std::string(std::signbit(real) ? "-" : "") + (real == 0 ? "0.0" : "9e999");
    }
    debros::Value text = result_for(write_, real);
    return result_for(read_, text).as<double>() == real ? text.as<std::string>()
                                                        : exact_product(real);
}

} // namespace cli
