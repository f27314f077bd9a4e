// Times as an operator reads and types them: RFC 3339 in UTC. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace warren {

// "2030-01-31T12:00:00.000Z". A time before 1970 is printed as a number.
std::string utc_time_text(std::int64_t unix_ms);

// Accepts RFC 3339, also with a space for the T. The result is in Unix milliseconds.
std::optional<std::int64_t> parse_utc_time(std::string_view text);

}  // namespace warren
