// Failure: the content of an ERROR frame. A plain value: any thread.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "broker/base/result.h"

namespace warren::stomp {

struct Failure {
  std::string message;    // the header of that name
  std::string detail;     // the body
  bool is_fatal = false;  // the connection is closed after it
  std::optional<std::string> receipt_id;
  std::optional<std::string> subscription;
};

template <typename T>
using Checked = std::expected<T, Failure>;

// These two reject one frame, and leave the connection open.
std::unexpected<Failure> reject(std::string_view message, std::string detail);
std::unexpected<Failure> invalid_header(std::string_view name, std::string_view expected);
std::unexpected<Failure> fatal(std::string_view message, std::string detail);

// An error of the broker is fatal. Its message is the reply code's name, such as "not_found".
Failure failure_of(const Error& error);
inline Checked<void> checked(const Result<void>& result) {
  if (result) return {};
  return std::unexpected(failure_of(result.error()));
}

}  // namespace warren::stomp
