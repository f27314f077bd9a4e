// How a queue group's state names a vhost. Pure: any thread.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/catalog/snapshot.h"
#include "broker/queue/ledger/ledger.h"
#include "broker/routing/stable_hash.h"

namespace warren::catalog {

// Set in the keys of vhosts that are too old to have an id.
constexpr std::uint64_t hashed_vhost_bit = std::uint64_t{1} << 63;

// A vhost that is deleted and created again has another key.
inline queue::VhostKey key_of(const VhostInfo& vhost) {
  return queue::VhostKey(vhost.id ? vhost.id.value
                                  : routing::stable_hash(vhost.name) | hashed_vhost_bit);
}

// None if there is no such vhost.
inline queue::VhostKey vhost_key(const Snapshot& catalog, std::string_view name) {
  const VhostInfo* vhost = catalog.vhost(name);
  return vhost == nullptr ? queue::VhostKey() : key_of(*vhost);
}

}  // namespace warren::catalog
