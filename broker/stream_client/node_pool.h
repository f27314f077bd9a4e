// NodePool: finds the nodes of a stream, and keeps one connection to each. The address that it is
// given may be a node's or a load balancer's, and advertised addresses may be unreachable. Calls
// block, as those of BlockingClient do.
#pragma once

#include <boost/asio/io_context.hpp>
#include <memory>
#include <string_view>
#include <vector>

#include "broker/stream_client/blocking_client.h"

namespace warren::stream_client {

class NodePool {
 public:
  struct Node {
    std::shared_ptr<BlockingClient> client;
    bool is_leader = false;
  };

  // `io` must outlive this and its clients.
  NodePool(boost::asio::io_context& io, Connection::Options options, Uri uri)
      : io_(io), options_(std::move(options)), uri_(std::move(uri)) {}

  // A connection to any node.
  Answer<std::shared_ptr<BlockingClient>> any();
  // A connection to the stream's leader, or else, with `any_replica`, to one of its replicas.
  Answer<Node> find(std::string_view stream, bool any_replica);
  // Closes all connections. Addresses that have failed are tried again only if no other leads to a
  // stream.
  void disconnect();
  // Leaves this connection to the caller.
  void release(const std::shared_ptr<BlockingClient>& client) { std::erase(clients_, client); }

 private:
  std::shared_ptr<BlockingClient> connected_to(const Address& node) const;
  std::shared_ptr<BlockingClient> reach(const Address& node);
  void keep(std::shared_ptr<BlockingClient> client);

  boost::asio::io_context& io_;
  const Connection::Options options_;
  const Uri uri_;
  std::vector<std::shared_ptr<BlockingClient>> clients_;
  std::vector<Address> not_direct_;    // connecting to these has failed
  std::vector<Address> not_balanced_;  // connecting to `uri_` has never led to these
};

// NodePool::find() for a caller that needs a connection of its own.
Answer<std::shared_ptr<BlockingClient>> connect_to_stream(boost::asio::io_context& io,
                                                          const Connection::Options& options,
                                                          const Uri& uri, std::string_view stream,
                                                          bool any_replica);

}  // namespace warren::stream_client
