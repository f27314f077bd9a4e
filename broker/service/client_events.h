// What clients do, as events for the node's EventLog. Requests of the HTTP API are no connections,
// and tell nothing. On the client's reactor.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/service/client.h"
#include "broker/service/consumers.h"

namespace warren::service {

enum class Life : std::uint8_t { begins, ends };

void tell_login(const Client& client, std::string_view user, const Result<User>& outcome);
void tell_connection(const Client& client, Life life);
void tell_channel(const Client& client, ChannelNumber channel, Life life);
void tell_consumer(const Client& client, ChannelNumber channel, const Consumer& consumer,
                   Life life);

}  // namespace warren::service
