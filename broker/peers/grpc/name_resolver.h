// NameResolver: looks up the host names of other nodes with the C library, and caches the last
// answers. A lookup outlives the channel or query that started it, so it may take any time, and a
// cached address is used while the name server is slow or unreachable. Owned by Peers; any thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "storage/thread/thread.h"

namespace warren::peers {

struct LookupResult {
  std::vector<std::string> hosts;  // IP addresses, best first
  std::string error;               // why there are none
  bool temporary = false;          // the name server failed or did not answer
};

// Blocks for as long as the name servers take.
LookupResult look_up_host(const std::string& host);

// An `address` is "host:port" or "[IPv6]:port". A target is what open_channel() takes.
class NameResolver {
 public:
  using Lookup = std::function<LookupResult(const std::string& host)>;
  using Resolved = std::function<void(std::optional<std::string> target)>;

  // `on_change` is called on the resolver's thread when a name's addresses have changed.
  explicit NameResolver(std::function<void()> on_change, Lookup lookup = look_up_host);
  ~NameResolver();
  // Fails the pending requests; no callback runs afterwards. Does not wait for running lookups.
  void stop();

  // Returns the target from the last answer, or nullopt if there is none yet or the name does not
  // exist.
  std::optional<std::string> known(const std::string& address) const;
  // Starts a lookup, unless a recent one is still running.
  void refresh(const std::string& address);
  // Calls `done` once, on any thread: with a fresh answer if it comes soon, or else with the last
  // one. Without either it waits for up to `time_limit`.
  void resolve(const std::string& address, std::chrono::milliseconds time_limit, Resolved done);

 private:
  struct State;  // shared with the lookups' threads
  void start_lookup(const std::string& host);
  void run();

  const std::function<void()> on_change_;
  const std::shared_ptr<State> state_;
  storage::Thread thread_;  // starts with the first lookup
};

}  // namespace warren::peers
