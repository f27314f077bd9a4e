// The limit on the bytes that a vhost stores. Pure.
// docs/internals/decisions/0045-pauses-and-storage-limits.md.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/catalog/snapshot.h"

namespace warren::catalog {

inline constexpr char storage_limit_name[] = "max-stored-bytes";

// A message counts as its body, its properties and this many bytes, once for each of its queues.
// Empty messages could otherwise fill a disk.
inline constexpr std::uint64_t stored_message_overhead_bytes = 64;

inline std::optional<std::uint64_t> storage_limit(const Snapshot& catalog, std::string_view vhost) {
  return catalog.limit(LimitOf::vhost, vhost, storage_limit_name);
}

using StorageLimits = std::map<std::string, std::uint64_t, std::less<>>;  // by vhost

inline StorageLimits storage_limits(const Snapshot& catalog) {
  StorageLimits limits;
  catalog.for_each_limit([&limits](const LimitInfo& info) {
    if (info.of == LimitOf::vhost && info.limit == storage_limit_name && info.value >= 0)
      limits.emplace(info.owner, static_cast<std::uint64_t>(info.value));
  });
  return limits;
}

}  // namespace warren::catalog
