#include "broker/protocols/amqp10/failure.h"

#include <cstddef>
#include "broker/base/utf8.h"

namespace warren::amqp10 {

Failure failure_of(const Error& error) {
  switch (error.code) {
    case ReplyCode::access_refused:
      return {condition::unauthorized_access, error.text, Failure::Scope::session};
    case ReplyCode::not_found:
      return {condition::not_found, error.text};
    case ReplyCode::resource_locked:
      return {condition::resource_locked, error.text};
    case ReplyCode::precondition_failed:
      // AMQP 0-9-1 has no code of its own for a forged user id.
      if (error.text.starts_with("user_id ")) return {condition::unauthorized_access, error.text};
      return {condition::precondition_failed, error.text};
    case ReplyCode::content_too_large:
    case ReplyCode::resource_error:
      return {condition::resource_limit_exceeded, error.text};
    case ReplyCode::not_allowed:
      return {condition::not_allowed, error.text};
    case ReplyCode::not_implemented:
      return {condition::not_implemented, error.text};
    case ReplyCode::connection_forced:
      // Applications written for RabbitMQ look for these words.
      return {condition::connection_forced, "Connection forced: " + error.text,
              Failure::Scope::connection};
    default:
      return {condition::internal_error, error.text};
  }
}

Failure failure_of(const AmqpError& error, Failure::Scope scope) {
  return {error.condition, error.description, scope};
}

Checked<void> checked(const Result<void>& result) {
  if (result) return {};
  return std::unexpected(failure_of(result.error()));
}

AmqpError wire_error(const Failure& why) {
  constexpr std::size_t longest_description = 1024;
  return {why.condition, as_utf8(why.description.substr(0, longest_description)), why.info};
}

}  // namespace warren::amqp10
