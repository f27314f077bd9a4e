// GrantCache: the permissions that a server has granted to one client, and for how long they hold.
//
// A grant is valid for its lifetime. After half of that it is due, and its next use should ask the
// server again in the background, so that a busy client never waits. While that request is pending,
// or the server is known to be unavailable, the grant holds until the outage grace has passed since
// it became due.
//
// A full cache drops grants in the order of their hashes. Dropping the least recently used would
// miss every time for a client that cycles through one key too many.
//
// Owned by ExternalPermissions; pure: one thread at a time.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "broker/base/clock.h"

namespace warren::service {

class GrantCache {
 public:
  // Each cache may use this much whatever the others use: about 50 grants.
  static constexpr std::size_t own_bytes = 8u << 10;

  struct Limits {
    Milliseconds lifetime, outage_grace;
    // For what all caches of the node use beyond own_bytes. One cache takes a quarter at most.
    std::size_t shared_bytes = 0;
  };
  enum class State : std::uint8_t { absent, valid, due };

  // `shared_usage` counts towards Limits::shared_bytes.
  GrantCache(const Limits& limits, std::shared_ptr<std::atomic<std::size_t>> shared_usage)
      : limits_(limits), shared_usage_(std::move(shared_usage)) {}
  ~GrantCache() { set_bytes(0); }
  GrantCache(const GrantCache&) = delete;
  GrantCache& operator=(const GrantCache&) = delete;

  State find(const std::string& key, BootTime now) const;
  // The grant is not due again until one of the next three functions has been called for it.
  void on_requested(const std::string& key);
  void on_allowed(const std::string& key, BootTime requested_at);
  void on_refused(const std::string& key);
  void on_unavailable(const std::string& key, BootTime now);
  // Frees the memory of grants that have ended. It may be called often.
  void expire(BootTime now);
  void clear();

 private:
  struct Grant {
    BootTime due_at{}, valid_until{};
    BootTime kept_until{};  // the end in an outage
    bool is_requested = false;
  };

  bool has_room(std::size_t more) const;
  void drop_one();
  void erase(const std::string& key);
  void set_bytes(std::size_t bytes);

  const Limits limits_;
  const std::shared_ptr<std::atomic<std::size_t>> shared_usage_;
  std::unordered_map<std::string, Grant> grants_;
  std::size_t bytes_ = 0;
  std::size_t next_bucket_ = 0;  // where drop_one() continues
  BootTime unavailable_until_{}, next_expiry_{};
};

}  // namespace warren::service
