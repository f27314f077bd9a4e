// IdleChannels: keeps the TLS channel of an answered query by address for the next such query. A
// starting node asks several times a second. With a handshake for each query, nodes that are short
// of CPU time would never complete the handshakes of their streams. Any thread.
#pragma once

#include <chrono>
#include <memory>
#include <mutex>
#include <vector>

#include "broker/peers/tls/node_tls.h"

namespace grpc {
class Channel;
}

namespace warren::peers {

class IdleChannels {
 public:
  using Time = std::chrono::steady_clock::time_point;
  // Longer than a round of queries. Nothing answers the server's pings on an idle channel, so the
  // server closes it soon afterwards.
  static constexpr std::chrono::seconds lifetime{5};

  void put(const Route& route, std::shared_ptr<grpc::Channel> channel, Time now);
  // Returns null if there is no channel for exactly this route, including its certificates.
  std::shared_ptr<grpc::Channel> take(const Route& route);
  void close_expired(Time now);

 private:
  struct Idle {
    Route route;
    std::shared_ptr<grpc::Channel> channel;
    Time since;
  };

  std::mutex mutex_;
  std::vector<Idle> idle_;  // at most as many as there were concurrent queries
};

}  // namespace warren::peers
