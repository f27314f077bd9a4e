// ConnectionContext: the state that the parts of one connection share. Owned by the connection;
// lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "broker/protocols/stream_protocol/output.h"

namespace warren::stream_protocol {

struct ConnectionContext {
  const Settings& settings;
  service::Client& client;
  Output& output;
  // Ends the connection. The client gets a Close only for a frame that is unknown or too large,
  // because clients do not reconnect after one. Nothing is destroyed during the call.
  std::function<void(Code, const std::string& reason)> fail;
  // Reports that a stream was deleted, or that the user may no longer use it. At the end of the
  // turn, its publishers and subscriptions are removed, and the client gets one MetadataUpdate.
  std::function<void(const std::string& stream)> drop_stream;
  std::uint32_t frame_max = 0;        // as negotiated, in bytes; 0 for no limit
  std::uint16_t deliver_version = 1;  // the highest that the client has announced
  bool is_tls = false;
};

}  // namespace warren::stream_protocol
