// EndpointTable: the sessions of a connection, or the links of a session. Each side numbers them
// separately. The client may reuse its number as soon as it has sent end or detach, while the
// broker's endpoint still waits for the cluster. Pure: its owner's reactor.
// Source: AMQP 1.0 §2.5.1, §2.6.2.
#pragma once

#include <boost/container/flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

namespace warren::amqp10 {

template <typename Endpoint>
class EndpointTable {
 public:
  // Returns the client's number if that is free, and nothing if none up to `highest` is.
  std::optional<std::uint32_t> free_number(std::uint32_t remote, std::uint32_t highest) const {
    if (remote <= highest && !by_local_.contains(remote)) return remote;
    std::uint32_t lowest = 0;
    for (auto at = begin(); at != end() && at->first == lowest; ++at)
      ++lowest;
    return lowest <= highest ? std::optional(lowest) : std::nullopt;
  }
  Endpoint& add(std::uint32_t local, std::unique_ptr<Endpoint> endpoint, std::uint32_t remote) {
    by_remote_[remote] = endpoint.get();
    return *(by_local_[local] = std::move(endpoint));
  }

  bool has_local(std::uint32_t local) const { return by_local_.contains(local); }
  Endpoint& at_local(std::uint32_t local) const { return *by_local_.at(local); }
  // Null: the client is not using that number.
  Endpoint* find_remote(std::uint32_t remote) const {
    const auto found = by_remote_.find(remote);
    return found == by_remote_.end() ? nullptr : found->second;
  }
  void forget_remote(std::uint32_t remote) { by_remote_.erase(remote); }
  // Destroys the endpoints that both sides have ended. REQUIRES: their remote numbers are
  // forgotten.
  void remove_ended() {
    for (auto at = by_local_.begin(); at != by_local_.end();)
      at = at->second->has_ended() ? by_local_.erase(at) : at + 1;
  }

  std::size_t size() const { return by_local_.size(); }
  std::size_t remote_count() const { return by_remote_.size(); }
  auto begin() const { return by_local_.begin(); }
  auto end() const { return by_local_.end(); }

 private:
  boost::container::flat_map<std::uint32_t, std::unique_ptr<Endpoint>> by_local_;
  boost::container::flat_map<std::uint32_t, Endpoint*> by_remote_;
};

}  // namespace warren::amqp10
