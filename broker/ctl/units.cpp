#include "broker/ctl/units.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/utc_time.h"
#include "broker/config/values.h"

namespace warren::ctl {

std::expected<std::int64_t, std::string> duration_ms_of(std::string_view text) {
  const auto duration = config::parse_milliseconds(text);
  if (!duration) return std::unexpected(duration.error());
  if (text.contains('M'))
    return std::unexpected(
        fmt::format("'{}' is ambiguous: write minutes as m, and a month as 30d", text));
  return duration->count();
}

std::string duration_text(std::int64_t ms) {
  constexpr std::pair<std::int64_t, const char*> units[] = {
      {86'400'000, "d"}, {3'600'000, "h"}, {60'000, "m"}, {1000, "s"}};
  for (const auto& [unit_ms, unit] : units)
    if (ms >= unit_ms && ms % unit_ms == 0) return fmt::format("{}{}", ms / unit_ms, unit);
  return fmt::format("{}ms", ms);
}

std::expected<std::int64_t, std::string> moment_ms_of(std::string_view text, std::int64_t now_ms) {
  if (const auto time = parse_utc_time(text)) return *time;
  if (text.find_first_not_of("0123456789") == text.npos || !config::parse_milliseconds(text))
    return std::unexpected(fmt::format(
        "'{}' is not an offset, an age such as 7d, or a time such as 2030-01-31T12:00:00Z", text));
  const auto age_ms = duration_ms_of(text);
  if (!age_ms) return age_ms;
  return now_ms - std::min(now_ms, *age_ms);
}

std::expected<std::string, std::string> plain_topic_setting(std::string_view name,
                                                            std::string_view value) {
  const auto text_of = [name](const auto& number) -> std::expected<std::string, std::string> {
    if (!number) return std::unexpected(fmt::format("{}: {}", name, number.error()));
    return std::to_string(*number);
  };
  if (value.find_first_not_of("-0123456789") == value.npos) return std::string(value);
  if (name.ends_with(".ms")) return text_of(duration_ms_of(value));
  if (name.ends_with(".bytes")) return text_of(config::parse_bytes(value));
  return std::string(value);
}

std::expected<boost::json::object, std::string> plain_limits(boost::json::object limits) {
  for (auto& limit : limits) {
    const std::string_view name(limit.key());
    if (!name.contains("byte") || !limit.value().is_string()) continue;
    const auto bytes = config::parse_bytes(limit.value().get_string());
    if (!bytes) return std::unexpected(fmt::format("{}: {}", name, bytes.error()));
    limit.value() = static_cast<std::int64_t>(*bytes);
  }
  return limits;
}

}  // namespace warren::ctl
