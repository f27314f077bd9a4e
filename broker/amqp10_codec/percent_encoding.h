// The percent-encoding of names in addresses. Pure: any thread. Source: RFC 3986 §2.1.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren::amqp10 {

// Escapes all but the unreserved characters.
std::string percent_encode(std::string_view name);
void append_percent_encoded(std::string& out, std::string_view name);
// Returns nullopt for a malformed escape, or if the result is not UTF-8. A '+' is not changed.
std::optional<std::string> percent_decode(std::string_view text);

}  // namespace warren::amqp10
