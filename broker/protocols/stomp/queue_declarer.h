// QueueDeclarer: declares the queues that SEND and SUBSCRIBE frames describe, and remembers which
// /queue destinations need no further declare. Owned by Commands; lives on its reactor.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "broker/protocols/stomp/codec/destination.h"
#include "broker/protocols/stomp/connection_context.h"
#include "broker/service/channel.h"

namespace warren::stomp {

// The selector with which a durable subscription was created.
inline constexpr char durable_selector_argument[] = "x-stomp-selector";

class QueueDeclarer {
 public:
  QueueDeclarer(ConnectionContext& context, service::Channel& channel)
      : context_(context), channel_(channel) {}

  // True for a /queue destination that this connection has not declared, or that was deleted since.
  bool needs_declare(const Destination& destination);
  // A new queue records a `selector` that is not empty. Without a name, the service generates one,
  // and deletes the queue unless it calls `then`.
  Checked<void> declare(const Head& head, Destination::Kind kind,
                        const std::optional<std::string>& name,
                        const service::Topology::Declared& then, std::string_view selector = {});

 private:
  void remember(const std::string& name);

  ConnectionContext& context_;
  service::Channel& channel_;
  std::set<QueueId> declared_;
  std::size_t prune_at_ = 0;  // the size at which deleted queues are removed from declared_
  // Saves the lookups while consecutive messages go to one queue.
  std::string last_name_;
  CatalogIndex last_index_;
};

}  // namespace warren::stomp
