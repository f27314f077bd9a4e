// Guard: decides whether the other end of a call has the cluster's secret, and whether it must.
// Owned by Credentials; any thread.
//
// The listener gives each connection a challenge, by refusing its first call. A caller signs that,
// a nonce and what it asks of whom, and the listener signs it back, with HMAC-SHA256. So the secret
// stays off the network, and a signature is worthless on another connection. Nothing is encrypted.
#pragma once

#include <grpcpp/client_context.h>
#include <grpcpp/server_context.h>
#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "broker/base/ids.h"
#include "broker/peers/stream.h"

namespace warren::peers {

// The newest that a channel was given.
using Challenge = std::atomic<std::uint64_t>;

class Guard {
 public:
  // An empty secret: none. `closed`: as after close().
  Guard(std::string secret, bool closed);

  bool has_secret() const { return !secret_.empty(); }
  // Returns those of the other members that have not shown the secret. While there are none, a
  // caller without it must be a member: one that was given the released program again.
  std::vector<NodeId> set_members(std::vector<NodeId> others);
  // Every call needs the secret from now on, here and on each node that this one calls.
  void close() { closed_ = has_secret(); }
  bool is_closed() const { return closed_; }
  bool is_refused() const;  // by another node, in the last seconds

  // The caller's side.
  Metadata sign(std::string_view method, Metadata metadata, const Challenge& challenge) const;
  bool believes(const Metadata& sent, const grpc::ClientContext& answered) const;
  // True: the call has only fetched the challenge, and is to be made again.
  bool on_end(const grpc::Status& status, Challenge& challenge);

  // The listener's side. `member`: the node of this cluster that the caller says it is, if any.
  struct Verdict {
    grpc::Status status;
    bool trusted = false;  // it has the secret, or there is none
  };
  Verdict judge(const grpc::GenericServerContext& context, NodeId member);
  void sign_back(grpc::ServerContext& context) const;  // REQUIRES: trusted

 private:
  using Clock = std::chrono::steady_clock;
  std::vector<NodeId> unproven() const;
  std::string signature(std::string_view role, const auto& metadata) const;

  const std::string secret_;
  const std::string challenge_key_;
  std::atomic<bool> closed_;
  std::atomic<Clock::time_point> refused_until_;
  std::mutex mutex_;
  std::optional<std::vector<NodeId>> members_;
  std::set<NodeId> proven_;
};

}  // namespace warren::peers
