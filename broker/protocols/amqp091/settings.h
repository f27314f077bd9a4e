// Settings: the bounds of an AMQP 0-9-1 connection, beside the common ones, each with its unit and
// the reason for its default. Filled from the configuration by node. Immutable once serving: any
// thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/protocols/common/connection_settings.h"

namespace warren::amqp091 {

using protocols::least_body_progress;

struct Settings : protocols::ConnectionSettings {
  // Bounds on what the client may choose in connection.tune-ok.
  std::uint32_t frame_max_minimum = 4096;
  std::uint16_t channel_max = 2047;

  // Frames buffered per connection behind a synchronous method. A pipelining client sends less.
  std::size_t backlog_bytes = 4u << 20;
};

}  // namespace warren::amqp091
