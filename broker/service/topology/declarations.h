// A client's topology requests, with names as the client sent them. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "broker/amqp_codec/types.h"
#include "broker/catalog/commands/command.h"

namespace warren::service {

struct QueueDeclaration {
  std::string name;      // empty: the broker generates one
  bool passive = false;  // only checks that it exists
  bool durable = false, exclusive = false, auto_delete = false;
  amqp::FieldTable arguments;
  bool wants_counts = true;           // false: they may be 0 in the answer, which then comes sooner
  catalog::PlacementHints placement;  // of a new durable queue
  bool any_owner = false;  // a passive declare also finds other clients' exclusive queues
  std::string_view name_prefix = "amq.gen-";  // of a generated name; a constant
};

struct DeclaredQueue {
  std::string name;
  std::uint64_t ready = 0, consumers = 0;
  bool created = false;  // by this declare
};

struct QueueDeletion {
  std::string name;
  bool if_unused = false, if_empty = false;
};

struct ExchangeDeclaration {
  std::string name, type;
  bool passive = false;
  bool durable = false, auto_delete = false, internal = false;
  amqp::FieldTable arguments;
};

struct Binding {
  std::string source, destination;
  catalog::DestinationKind kind = catalog::DestinationKind::queue;
  std::string routing_key;
  amqp::FieldTable arguments;
  std::uint64_t hash_id = 0;     // see catalog::Bind
  bool is_subscription = false;  // see OwnBindings
};

}  // namespace warren::service
