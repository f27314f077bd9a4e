// Records client activity as events in the node's EventLog. HTTP API requests are not connections
// and produce no events. Names take the place of Erlang's process ids. Runs on the client's
// reactor.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/service/client.h"
#include "broker/service/consume/consumers.h"

namespace warren::service {

enum class Lifecycle : std::uint8_t { created, closed };

void tell_login(const Client& client, std::string_view user, const Result<auth::Identity>& outcome);
void tell_connection(const Client& client, Lifecycle change);
void tell_channel(const Client& client, ChannelNumber channel, Lifecycle change,
                  std::uint64_t consumers);
void tell_consumer(const Client& client, ChannelNumber channel, const Consumer& consumer,
                   Lifecycle change);

}  // namespace warren::service
