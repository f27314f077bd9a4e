// The replies of the management node. Their fields have exactly RabbitMQ's types, because its
// clients cast them. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/amqp10/management/request.h"

namespace warren::amqp10::management {

enum class Status : std::uint16_t {
  ok = 200,
  created = 201,
  no_content = 204,
  bad_request = 400,
  forbidden = 403,
  not_found = 404,
  conflict = 409,
  unavailable = 503,
};

struct Reply {
  Status status = Status::no_content;
  std::string body;  // an encoded value; empty: null
};

std::string encode_reply(const Reply& reply, Value message_id);

// If `leader` is unknown, the reply names the replica that is meant to lead.
Reply queue_reply(const catalog::Snapshot& catalog, const catalog::QueueInfo& queue,
                  const service::DeclaredQueue& declared, NodeId leader);
Reply message_count_reply(std::uint64_t count);
Reply bindings_reply(std::span<const catalog::BindingInfo* const> bindings);
Reply error_reply(Operation operation, const Error& error);

// Distinguishes bindings that differ only in their arguments, and is the same on every node. Empty
// if there are no arguments.
std::string arguments_hash(const catalog::BindingInfo& binding);

}  // namespace warren::amqp10::management
