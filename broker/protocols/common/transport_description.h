// Adds a connection's addresses, TLS session and byte counts to a listing. On its reactor.
#pragma once

#include "broker/protocols/common/bounded_output.h"
#include "broker/service/client_description.h"

namespace warren::protocols {

inline void describe_transport(const net::BufferedStream& stream, const BoundedOutput& output,
                               service::ClientDescription& description) {
  const net::ConnectionInfo& info = stream.info();
  auto& row = description.row;
  row.host = info.host;
  row.port = info.port;
  row.peer_host = info.peer_host;
  row.peer_port = info.peer_port;
  row.ssl = info.tls != nullptr;
  description.tls = info.tls;
  row.received_octets = stream.counters().received_bytes;
  row.sent_octets = output.sent_bytes();
  row.unsent_octets = output.size();
}

}  // namespace warren::protocols
