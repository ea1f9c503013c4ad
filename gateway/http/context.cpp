#include "gateway/http/context.hpp"

namespace gateway
{

bool Context::is_busy() const
{
    return n_pending > 0 || disk.is_busy() || logger.is_busy() || chores.is_busy() ||
           medium_texts.is_busy() || long_texts.is_busy();
}

void Context::log(debros_log_level level, std::string line)
{
    if (!settings.log) {
        return;
    }
    if (n_waiting_lines >= max_waiting_log_lines) {
        n_lost_lines++;
        return;
    }
    auto written = [this](const std::exception_ptr &) {
        if (--n_waiting_lines == 0 && n_lost_lines > 0) {
            log(DEBROS_LOG_WARN, std::to_string(std::exchange(n_lost_lines, 0)) +
                                     " lines are left out, because the disk was slow");
        }
    };
    try {
        logger.run([this, level, line = std::move(line)] { settings.log(level, line); },
                   written);
        n_waiting_lines++;
    } catch (const std::bad_alloc &) {
        n_lost_lines++;
    }
}

} // namespace gateway
