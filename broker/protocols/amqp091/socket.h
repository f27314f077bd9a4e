// What a client is connected by: TCP, or a Unix socket of this machine, as one type; and what its
// ends are called. Source: RabbitMQ's names of connections.
#pragma once

#include <boost/asio/generic/stream_protocol.hpp>
#include <cstdint>
#include <string>

namespace warren::amqp091 {

using Socket = boost::asio::generic::stream_protocol::socket;

struct SocketEnds {
  std::string host, peer_host;  // addresses; of a Unix socket its path, and "localhost"
  std::uint16_t port = 0, peer_port = 0;
  bool loopback = false;  // the client is on this machine
};
// Of a socket whose peer is gone already: empty, and not this machine.
SocketEnds ends_of(const Socket& socket);

}  // namespace warren::amqp091
