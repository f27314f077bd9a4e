// Texts of warren.conf into values: numbers with units, host and port, node names.
// An error is said in words that name what is allowed. Pure: any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/settings.h"

namespace warren::config {

template <typename T>
using Parsed = std::expected<T, std::string>;

std::string_view trim(std::string_view text);
std::string lower(std::string_view text);
// The parts between `separator`, empty ones too.
std::vector<std::string_view> split(std::string_view text, char separator);
// The parts between commas, trimmed, without empty ones.
std::vector<std::string> words(std::string_view text);
void append_utf8(std::string& text, char32_t point);

Parsed<std::uint64_t> parse_number(std::string_view text);
// "0.4" or "40%"; not negative.
Parsed<double> parse_factor(std::string_view text);
Parsed<std::uint16_t> parse_port(std::string_view text);
// Plain octets, or with k, M, G (also kiB, MiB, GiB: powers of 1024; kB, MB, GB: powers of 1000).
Parsed<std::uint64_t> parse_bytes(std::string_view text);
// Plain milliseconds, or with ms, s, m, h, d or w.
Parsed<Milliseconds> parse_milliseconds(std::string_view text);
Parsed<bool> parse_bool(std::string_view text);
// "5672", "host:5672", "[::1]:5672", or "host" when there is a default port (not 0).
Parsed<Endpoint> parse_endpoint(std::string_view text, std::string_view default_host,
                                std::uint16_t default_port);
// "name@host[:port]"; the name that remains is "name@host".
Parsed<ConfiguredNode> parse_node(std::string_view text);
// "[name@]host[:port]", of a cluster listener.
Parsed<Endpoint> parse_seed(std::string_view text);
// Is it "name@host" with a host that can be looked up?
bool is_node_name(std::string_view text);

}  // namespace warren::config
