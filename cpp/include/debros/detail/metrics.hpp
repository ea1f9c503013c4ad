// The metrics of a node; docs/reference/metrics.md has the list.
#pragma once
#include "records.hpp"

namespace debros::detail
{

struct MetricsInputs {
    static void fill(debros_metrics &)
    {
    }
};

inline Metrics read_metrics(const debros_metrics &req)
{
    return from_c(req);
}

} // namespace debros::detail
