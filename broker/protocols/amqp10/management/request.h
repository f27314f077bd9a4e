// Parses and validates the messages sent to the management node. Pure: any thread.
// Source: HTTP Semantics and Content over AMQP 1.0, with RabbitMQ's resources.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/amqp10_codec/sections.h"
#include "broker/base/result.h"
#include "broker/service/topology/declarations.h"

namespace warren::amqp10::management {

// As much as a declare can carry in a 0-9-1 frame of the default size.
inline constexpr std::size_t argument_bytes_limit = 131072;

enum class Operation : std::uint8_t {
  get_queue,
  declare_queue,
  delete_queue,
  purge_queue,
  declare_exchange,
  delete_exchange,
  bind,
  unbind,
  list_bindings,
  renew_token,
};

// Only the members that concern the operation are set. Names and keys are valid in 0-9-1 too.
struct Request {
  Operation operation = Operation::get_queue;
  service::QueueDeclaration queue;
  service::ExchangeDeclaration exchange;
  service::Binding binding;
  std::string arguments_hash;  // of the binding to remove; empty if it has no arguments
  std::string token;
};
// Error: 502, which is answered with status 400.
Result<Request> parse_request(const Sections& message);

}  // namespace warren::amqp10::management
