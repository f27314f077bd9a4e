// A snapshot has the version (u8), and then for each fence the node, its incarnation, the token and
// the catalog index, as varints.
#include "broker/protocols/mqtt/state/retained_fences.h"

#include <cstdint>

namespace warren::mqtt {

namespace {

constexpr std::uint8_t retained_fences_version = 1;
constexpr std::size_t retained_fence_bytes = 64;  // with its map node

}  // namespace

void encode_connection_id(ByteWriter& out, const queue::ConnectionId& id) {
  out.varint(id.session.node.value);
  out.varint(id.session.incarnation.value);
  out.varint(id.token.value);
}

queue::ConnectionId decode_connection_id(ByteReader& in) {
  return {{NodeId(static_cast<std::uint32_t>(in.varint())), Incarnation(in.varint())},
          queue::FencingToken(in.varint())};
}

void RetainedFences::add(std::span<const queue::ConnectionId> connections, CatalogIndex seen_at) {
  for (const queue::ConnectionId& id : connections)
    has_changed_ |= fences_.try_emplace(id, seen_at).second;
}

void RetainedFences::lift(std::span<const queue::ConnectionId> connections) {
  for (const queue::ConnectionId& id : connections)
    has_changed_ |= fences_.erase(id) > 0;
}

std::size_t RetainedFences::memory_bytes() const {
  return fences_.size() * retained_fence_bytes;
}

std::string RetainedFences::encode() const {
  ByteWriter out;
  out.u8(retained_fences_version);
  for (const auto& [id, seen_at] : fences_) {
    encode_connection_id(out, id);
    out.varint(seen_at.value);
  }
  return out.take();
}

bool RetainedFences::restore(std::string_view bytes) {
  ByteReader in(bytes);
  if (in.u8() != retained_fences_version) return false;
  while (in.ok() && !in.at_end()) {
    const queue::ConnectionId id = decode_connection_id(in);
    if (!fences_.try_emplace(id, in.varint()).second) return false;
  }
  return in.ok() && !fences_.empty();
}

}  // namespace warren::mqtt
