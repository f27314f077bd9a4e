#include "broker/base/utc_time.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <charconv>
#include <ctime>

namespace warren {

namespace {

// Returns -1 unless the text has only digits.
int decimal_value(std::string_view digits) {
  std::uint16_t value = 0;
  const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), value);
  return error == std::errc{} && end == digits.data() + digits.size() ? value : -1;
}

// How far "Z", "+02:00" or "-03:30" is ahead of UTC.
std::optional<std::int64_t> zone_offset_ms(std::string_view zone) {
  if (zone == "Z") return 0;
  if (zone.size() != 6 || (zone[0] != '+' && zone[0] != '-') || zone[3] != ':') return std::nullopt;
  const std::int64_t hours = decimal_value(zone.substr(1, 2));
  const std::int64_t minutes = decimal_value(zone.substr(4));
  if (hours < 0 || hours > 23 || minutes < 0 || minutes > 59) return std::nullopt;
  return ((hours * 60) + minutes) * (zone[0] == '+' ? 60'000 : -60'000);
}

}  // namespace

std::string utc_time_text(std::int64_t unix_ms) {
  const std::time_t seconds = unix_ms / 1000;
  std::tm fields{};
  // A producer may set any number as a record's timestamp.
  if (unix_ms < 0 || ::gmtime_r(&seconds, &fields) == nullptr) return std::to_string(unix_ms);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fields, unix_ms % 1000);
}

// Reads RFC 3339: also an offset instead of Z, a space instead of T, and any number of decimals, of
// which three count. The fields are printed again and compared with the text, because timegm()
// accepts days that do not exist.
std::optional<std::int64_t> parse_utc_time(std::string_view text) {
  constexpr std::string_view seconds_form = "2030-01-31T12:00:00";
  if (text.size() <= seconds_form.size()) return std::nullopt;
  std::string local(text.substr(0, seconds_form.size()));
  text.remove_prefix(local.size());
  if (char& separator = local[seconds_form.find('T')]; separator == ' ') separator = 'T';
  std::string decimals;
  if (text.starts_with('.')) {
    decimals = text.substr(1, text.find_first_not_of("0123456789", 1) - 1);
    if (decimals.empty()) return std::nullopt;
    text.remove_prefix(1 + decimals.size());
  }
  decimals.resize(3, '0');
  const auto offset_ms = zone_offset_ms(text);
  std::tm fields{};
  if (!offset_ms || ::strptime(local.c_str(), "%Y-%m-%dT%H:%M:%S", &fields) == nullptr)
    return std::nullopt;
  const std::int64_t local_ms = (::timegm(&fields) * 1000) + decimal_value(decimals);
  if (utc_time_text(local_ms) != fmt::format("{}.{}Z", local, decimals) || local_ms < *offset_ms)
    return std::nullopt;
  return local_ms - *offset_ms;
}

}  // namespace warren
