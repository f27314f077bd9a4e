// Sizes, durations and times as an operator types them. An error is a text for exit_usage. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace warren::ctl {

// As in warren.conf, except that "M" is refused, which means months in a stream's max-age.
std::expected<std::int64_t, std::string> duration_ms_of(std::string_view text);
std::string duration_text(std::int64_t ms);  // in the largest unit that divides it

// An age with a unit, such as "2h", or a time in UTC, such as "2030-01-31T12:00:00Z", which may
// have three decimals. The result is in Unix milliseconds.
std::expected<std::int64_t, std::string> moment_ms_of(std::string_view text, std::int64_t now_ms);

// Replaces the unit in the value of a topic's setting whose name ends in ".ms" or ".bytes".
std::expected<std::string, std::string> plain_topic_setting(std::string_view name,
                                                            std::string_view value);

// Replaces sizes such as "1GiB" with numbers, in the limits that count bytes.
std::expected<boost::json::object, std::string> plain_limits(boost::json::object limits);

}  // namespace warren::ctl
