// Failure: an AMQP 1.0 error and the endpoint that it ends. A plain value: any thread.
// Source: AMQP 1.0 §2.8.14 to §2.8.18.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include "broker/amqp10_codec/error.h"
#include "broker/base/result.h"

namespace warren::amqp10 {

struct Failure {
  enum class Scope : std::uint8_t { link, session, connection };

  std::string condition;
  std::string description;
  Scope scope = Scope::link;
  std::string info{};  // an encoded map, or empty
};

template <typename T>
using Checked = std::expected<T, Failure>;

inline std::unexpected<Failure> link_failure(std::string_view name, std::string description) {
  return std::unexpected(Failure{std::string(name), std::move(description), Failure::Scope::link});
}
inline std::unexpected<Failure> session_failure(std::string_view name, std::string description) {
  return std::unexpected(
      Failure{std::string(name), std::move(description), Failure::Scope::session});
}
inline std::unexpected<Failure> connection_failure(std::string_view name, std::string description) {
  return std::unexpected(
      Failure{std::string(name), std::move(description), Failure::Scope::connection});
}

// Translates an error of the service. As in RabbitMQ, a missing permission ends the session.
Failure failure_of(const Error& error);
// For an error of the codec.
Failure failure_of(const AmqpError& error, Failure::Scope scope);
Checked<void> checked(const Result<void>& result);
// The form for the wire, whose description is valid UTF-8 of a bounded length.
AmqpError wire_error(const Failure& why);

}  // namespace warren::amqp10
