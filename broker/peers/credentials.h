// How nodes connect and know each other: the channels, the listener, and what a call says of its
// sender. Any thread.
#pragma once

#include <grpcpp/server_builder.h>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/base/ids.h"
#include "broker/peers/guard.h"

namespace warren::peers {

// With a connection of its own.
std::shared_ptr<grpc::Channel> open_channel(const std::string& address);
// `port` is set once the server is built; 0: it cannot listen.
void add_listener(grpc::ServerBuilder& builder, const std::string& address, int* port);

struct Badge {
  std::string address;  // where other nodes reach this one
  std::string secret;   // as Guard has these two
  bool closed = false;
};

// Where the caller listens; empty: it does not say.
std::string address_told(const grpc::ServerContext& context);

// Decides whose calls come in.
class Credentials {
 public:
  explicit Credentials(Badge badge)
      : address_(std::move(badge.address)), guard_(std::move(badge.secret), badge.closed) {}

  Guard& guard() { return guard_; }
  // Before this every stream is refused.
  void set(std::uint64_t cluster_id, NodeId self);
  NodeId self() const { return NodeId(self_); }

  Metadata metadata_to(NodeId node) const;
  // Sets the sender's node, or says why it is refused.
  Guard::Verdict admit(grpc::GenericServerContext& context, NodeId& from);
  // The address of the last node that took this one for a member before set(); empty: none did.
  std::string caller() const;

 private:
  grpc::Status identify(const grpc::ServerContext& context, NodeId& from) const;

  const std::string address_;
  Guard guard_;
  mutable std::mutex mutex_;
  std::string caller_;
  std::atomic<std::uint64_t> cluster_id_{0};
  std::atomic<std::uint32_t> self_{0};
};

}  // namespace warren::peers
