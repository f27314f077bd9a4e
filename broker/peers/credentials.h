// How nodes connect and know each other: the channels, the listener, and what a call says of its
// sender. Any thread.
#pragma once

#include <grpcpp/server_builder.h>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/base/ids.h"
#include "broker/peers/stream.h"

namespace warren::peers {

// With a connection of its own.
std::shared_ptr<grpc::Channel> open_channel(const std::string& address);
// `port` is set once the server is built; 0: it cannot listen.
void add_listener(grpc::ServerBuilder& builder, const std::string& address, int* port);

// Decides whose streams come in.
class Credentials {
 public:
  // Before this every stream is refused.
  void set(std::uint64_t cluster_id, NodeId self);
  NodeId self() const { return NodeId(self_); }

  Metadata metadata_to(NodeId node) const;
  // Sets the sender's node, or says why it is refused.
  grpc::Status admit(const grpc::ServerContext& context, NodeId& from) const;

 private:
  std::atomic<std::uint64_t> cluster_id_{0};
  std::atomic<std::uint32_t> self_{0};
};

}  // namespace warren::peers
