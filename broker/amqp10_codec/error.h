// AmqpError: an error as AMQP 1.0 reports it, and the standard conditions. Pure value: any thread.
// Source: AMQP 1.0 §2.8.14 to §2.8.18, §4.5.8.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace warren::amqp10 {

namespace condition {
inline constexpr char internal_error[] = "amqp:internal-error";
inline constexpr char not_found[] = "amqp:not-found";
inline constexpr char unauthorized_access[] = "amqp:unauthorized-access";
inline constexpr char decode_error[] = "amqp:decode-error";
inline constexpr char resource_limit_exceeded[] = "amqp:resource-limit-exceeded";
inline constexpr char not_allowed[] = "amqp:not-allowed";
inline constexpr char invalid_field[] = "amqp:invalid-field";
inline constexpr char not_implemented[] = "amqp:not-implemented";
inline constexpr char resource_locked[] = "amqp:resource-locked";
inline constexpr char precondition_failed[] = "amqp:precondition-failed";
inline constexpr char resource_deleted[] = "amqp:resource-deleted";
inline constexpr char illegal_state[] = "amqp:illegal-state";
inline constexpr char frame_size_too_small[] = "amqp:frame-size-too-small";
inline constexpr char connection_forced[] = "amqp:connection:forced";
inline constexpr char framing_error[] = "amqp:connection:framing-error";
inline constexpr char window_violation[] = "amqp:session:window-violation";
inline constexpr char errant_link[] = "amqp:session:errant-link";
inline constexpr char handle_in_use[] = "amqp:session:handle-in-use";
inline constexpr char unattached_handle[] = "amqp:session:unattached-handle";
inline constexpr char detach_forced[] = "amqp:link:detach-forced";
inline constexpr char transfer_limit_exceeded[] = "amqp:link:transfer-limit-exceeded";
inline constexpr char message_size_exceeded[] = "amqp:link:message-size-exceeded";
inline constexpr char stolen[] = "amqp:link:stolen";
inline constexpr char transaction_unknown_id[] = "amqp:transaction:unknown-id";
inline constexpr char transaction_rollback[] = "amqp:transaction:rollback";
inline constexpr char transaction_timeout[] = "amqp:transaction:timeout";
}  // namespace condition

struct AmqpError {
  std::string condition;
  std::string description;
  std::string info;  // an encoded map, or empty

  bool operator==(const AmqpError&) const = default;
};

template <typename T>
using Expected = std::expected<T, AmqpError>;

inline std::unexpected<AmqpError> failure(std::string_view name, std::string_view description) {
  return std::unexpected(AmqpError{std::string(name), std::string(description), {}});
}

}  // namespace warren::amqp10
