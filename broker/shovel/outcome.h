// Outcome<T>: a value, or what went wrong in words for an operator. A client of other brokers has
// nobody to send a reply code to.
#pragma once

#include <fmt/format.h>

#include <expected>
#include <string>
#include <utility>

namespace warren::shovel {

template <typename T = void>
using Outcome = std::expected<T, std::string>;

template <typename... Arguments>
std::unexpected<std::string> fault(fmt::format_string<Arguments...> text, Arguments&&... values) {
  return std::unexpected(fmt::format(text, std::forward<Arguments>(values)...));
}

template <typename T>
Outcome<> without_value(const Outcome<T>& outcome) {
  return outcome ? Outcome<>() : std::unexpected(outcome.error());
}

}  // namespace warren::shovel
