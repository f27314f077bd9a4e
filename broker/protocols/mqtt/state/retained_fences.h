// RetainedFences: the replaced MQTT connections whose messages the retained stores of a group
// refuse. Each is a copy of a fence in the catalog, and is lifted after that one. Replicated state
// of feature level 4, owned by an MqttSessionTable; pure.
// docs/internals/decisions/0028-mqtt-sessions.md.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/queue/fencing.h"

namespace warren::mqtt {

void encode_connection_id(ByteWriter& out, const queue::ConnectionId& id);
queue::ConnectionId decode_connection_id(ByteReader& in);

class RetainedFences {
 public:
  // `seen_at` is an index at which the catalog refused these connections.
  void add(std::span<const queue::ConnectionId> connections, CatalogIndex seen_at);
  void lift(std::span<const queue::ConnectionId> connections);

  bool contains(const queue::ConnectionId& id) const { return fences_.contains(id); }
  const std::map<queue::ConnectionId, CatalogIndex>& all() const { return fences_; }
  std::size_t memory_bytes() const;

  // --- Snapshots. All fences are one part.
  std::string encode() const;
  // Returns false if malformed.
  bool restore(std::string_view bytes);
  bool has_changed() const { return has_changed_; }
  void clear_changed() { has_changed_ = false; }

 private:
  std::map<queue::ConnectionId, CatalogIndex> fences_;
  bool has_changed_ = false;  // not replicated
};

}  // namespace warren::mqtt
