// ConnectionContext: the state that the parts of one connection share. Owned by the connection;
// lives on its reactor.
#pragma once

#include <functional>
#include <string>

#include "broker/protocols/stomp/output.h"

namespace warren::stomp {

// A connection has only one channel.
inline constexpr ChannelNumber channel_number{1};

struct ConnectionContext {
  const Settings& settings;
  service::Client& client;
  Output& output;
  // Sends an ERROR frame. A fatal one closes the channel, but destroys nothing during the call.
  std::function<void(const Failure&)> report;
  std::string session_id;

  const catalog::QueueInfo* find_queue(std::string_view name) const {
    return client.context().catalog().queue(client.login().vhost(), name);
  }
};

}  // namespace warren::stomp
