#include "broker/protocols/kafka/monitoring/reset_target.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstddef>
#include <system_error>

#include "broker/catalog/arguments.h"

namespace warren::kafka {

namespace {

// In `shape`, a 0 stands for any digit.
bool has_digit_shape(std::string_view text, std::string_view shape) {
  return std::ranges::equal(text, shape, [](char given, char expected) {
    return expected == '0' ? given >= '0' && given <= '9' : given == expected;
  });
}

std::optional<std::uint64_t> parse_utc_time_ms(std::string_view text) {
  const bool has_decimals = has_digit_shape(text, "0000-00-00T00:00:00.000Z");
  if (!has_decimals && !has_digit_shape(text, "0000-00-00T00:00:00Z")) return std::nullopt;
  const auto field = [text](std::size_t at, std::size_t digits) {
    unsigned value = 0;
    for (const char digit : text.substr(at, digits))
      value = value * 10 + static_cast<unsigned>(digit - '0');
    return value;
  };
  const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(field(0, 4))),
                                         std::chrono::month(field(5, 2)),
                                         std::chrono::day(field(8, 2)));
  const std::uint64_t hour = field(11, 2), minute = field(14, 2), second = field(17, 2);
  if (!date.ok() || field(0, 4) < 1970 || hour > 23 || minute > 59 || second > 59)
    return std::nullopt;
  const auto days =
      static_cast<std::uint64_t>(std::chrono::sys_days(date).time_since_epoch().count());
  return (((days * 24 + hour) * 60 + minute) * 60 + second) * 1000 +
         (has_decimals ? field(20, 3) : 0);
}

}  // namespace

std::optional<ResetTarget> parse_reset_target(std::string_view text, std::uint64_t now_ms) {
  using enum ResetTarget::Kind;
  if (text == "earliest") return ResetTarget{offset, 0};
  if (text == "latest") return ResetTarget{offset, UINT64_MAX};
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size()) return ResetTarget{offset, number};
  if (const auto age = catalog::age_in_ms(text))
    return ResetTarget{time, now_ms - std::min(now_ms, *age)};
  if (const auto moment = parse_utc_time_ms(text)) return ResetTarget{time, *moment};
  return std::nullopt;
}

}  // namespace warren::kafka
