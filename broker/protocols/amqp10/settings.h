// Settings: the bounds of an AMQP 1.0 connection, beside the common ones. Filled from the
// configuration by node. Immutable once serving: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/protocols/common/connection_settings.h"

namespace warren::amqp10 {

struct Settings : protocols::ConnectionSettings {
  std::uint16_t session_max = 64;  // per connection
  std::uint32_t link_max = 256;    // per session
  // For all sessions together, because a link takes the memory of an AMQP 0-9-1 channel.
  std::uint16_t connection_link_max = 2047;

  // In messages and in frames. Both are renewed when half is used, without waiting for commits, so
  // they only have to cover a round trip to the client.
  std::uint32_t link_credit = 1024;
  std::uint32_t incoming_window = 8192;
  // What a connection may publish to congested groups with its remaining credit. Above it, reading
  // stops.
  std::size_t congested_bytes = 2u << 20;

  std::string default_vhost = "/";
  std::string node_name;
  std::string rabbitmq_version;  // sent as `version`, on which clients gate features

  // Workarounds for RabbitMQ's clients.
  bool refuses_silently = false;      // a refused open gets no answer
  bool delays_attach_credit = false;  // credit that comes with an attach waits for the next flow
};

}  // namespace warren::amqp10
