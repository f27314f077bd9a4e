#include "broker/protocols/stomp/codec/failure.h"

#include <fmt/format.h>
#include <utility>

namespace warren::stomp {

std::unexpected<Failure> reject(std::string_view message, std::string detail) {
  return std::unexpected(Failure{std::string(message), std::move(detail)});
}

std::unexpected<Failure> invalid_header(std::string_view name, std::string_view expected) {
  return reject("Invalid header", fmt::format("'{}' must be {}.\n", name, expected));
}

std::unexpected<Failure> fatal(std::string_view message, std::string detail) {
  return std::unexpected(Failure{std::string(message), std::move(detail), true});
}

Failure failure_of(const Error& error) {
  std::string message = name_of(error.code);
  for (char& c : message)
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  return {std::move(message), fmt::format("{} - {}", name_of(error.code), error.text), true};
}

}  // namespace warren::stomp
