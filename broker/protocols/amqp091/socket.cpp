#include "broker/protocols/amqp091/socket.h"

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <cstring>
#include <optional>

namespace warren::amqp091 {

namespace asio = boost::asio;

namespace {

using AnyEndpoint = asio::generic::stream_protocol::endpoint;

// Nothing: of another family.
template <typename Protocol>
std::optional<typename Protocol::endpoint> as(const AnyEndpoint& endpoint) {
  typename Protocol::endpoint plain;
  if (endpoint.size() > plain.capacity()) return std::nullopt;
  std::memcpy(plain.data(), endpoint.data(), endpoint.size());
  plain.resize(endpoint.size());
  return plain;
}

// IPv4 clients of a dual-stack listener show as IPv4.
asio::ip::address plain(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6());
  return address;
}

}  // namespace

SocketEnds ends_of(const Socket& socket) {
  boost::system::error_code gone;
  const AnyEndpoint local = socket.local_endpoint(gone);
  const AnyEndpoint peer = socket.remote_endpoint(gone);
  SocketEnds ends;
  if (gone) return ends;
  if (local.protocol().family() == AF_UNIX) {
    ends.host = as<asio::local::stream_protocol>(local)->path();
    ends.peer_host = "localhost";
    ends.loopback = true;
    return ends;
  }
  const auto here = *as<asio::ip::tcp>(local);
  const auto there = *as<asio::ip::tcp>(peer);
  ends.host = plain(here.address()).to_string();
  ends.peer_host = plain(there.address()).to_string();
  ends.port = here.port();
  ends.peer_port = there.port();
  ends.loopback = plain(there.address()).is_loopback();
  return ends;
}

}  // namespace warren::amqp091
