// SubscriptionFilter: which of the messages that its bindings match a subscription's queue takes.
// It is derived from the queue's name and arguments, and is not stored. An immutable value: any
// thread. docs/internals/decisions/0037-jms.md.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/definitions.h"
#include "broker/selector/expression.h"

namespace warren::catalog {

class Snapshot;

// The arguments below apply only to queues whose names have one of these prefixes.
inline constexpr std::string_view durable_subscription_prefix = "jms.durable.";
inline constexpr std::string_view shared_subscription_prefix = "jms.shared.";
inline constexpr std::string_view dynamic_queue_prefix = "amq.dyn-";

// The client id whose messages are excluded. For an exclusive queue, its owner's are.
inline constexpr char no_local_argument[] = "x-jms-no-local";

// Converts between the result of selector::encode_clauses() and a queue argument. A single JMS
// selector stays readable. REQUIRES: `filter` is not empty.
Argument filter_argument(std::string_view filter);
// Empty if there is no such argument.
std::string filter_of_arguments(const Arguments& arguments);

struct SubscriptionFilter {
  QueueId id;
  selector::Expression expression;
  // At most one of these is set, for noLocal.
  std::optional<std::string> excluded_client_id;
  NodeId excluded_node;
  std::uint64_t excluded_connection = 0;  // its key on that node

  // Returns nothing if the queue takes every message, which it also does if its filter is invalid.
  static std::optional<SubscriptionFilter> of(const QueueInfo& queue);
};

// The connection that publishes a message. Empty if the broker publishes it.
struct MessageSource {
  NodeId node;
  std::uint64_t connection = 0;
  std::string_view client_id;
};

// Call it after Snapshot::route(). Removes the queues whose filters reject the message, and returns
// whether there were any.
bool apply_subscription_filters(const Snapshot& catalog, const selector::Candidate& message,
                                std::vector<QueueId>& queues, const MessageSource& source = {});

}  // namespace warren::catalog
