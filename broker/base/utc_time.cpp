#include "broker/base/utc_time.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <charconv>
#include <ctime>

namespace warren {

std::string utc_time_text(std::int64_t unix_ms) {
  const std::time_t seconds = unix_ms / 1000;
  std::tm fields{};
  // A producer may set any number as a record's timestamp.
  if (unix_ms < 0 || ::gmtime_r(&seconds, &fields) == nullptr) return std::to_string(unix_ms);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fields, unix_ms % 1000);
}

// The text is compared with the result, because timegm() accepts days that do not exist.
std::optional<std::int64_t> parse_utc_time(std::string_view text) {
  std::string full(text);
  if (!full.contains('.') && full.ends_with('Z')) full.insert(full.size() - 1, ".000");
  std::tm fields{};
  const char* rest = ::strptime(full.c_str(), "%Y-%m-%dT%H:%M:%S.", &fields);
  if (rest == nullptr) return std::nullopt;
  std::uint16_t decimals = 0;
  std::from_chars(rest, full.c_str() + full.size(), decimals);
  const std::int64_t ms = (::timegm(&fields) * 1000) + decimals;
  return ms >= 0 && utc_time_text(ms) == full ? std::optional(ms) : std::nullopt;
}

}  // namespace warren
