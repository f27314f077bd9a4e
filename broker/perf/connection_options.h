// The settings of every connection that warren-perf opens. Pure: any thread.
#pragma once

#include "broker/amqp_client/connection.h"

namespace warren::perf {

inline constexpr std::uint32_t frame_max = 131072;
inline constexpr std::size_t read_bytes = 512 * 1024;  // large and fixed, to keep reads few

inline amqp_client::Connection::Options connection_options() {
  const amqp::FieldTable capabilities{
      {"basic.nack", true}, {"publisher_confirms", true}, {"authentication_failure_close", true}};
  const amqp::FieldTable properties{{"capabilities", capabilities}, {"product", "warren-perf"}};
  return {.handshake = {.client_properties = properties,
                        .frame_max = frame_max,
                        .heartbeat_timeout_s = 60},
          .max_incoming_frame_bytes = frame_max,
          .initial_read_bytes = read_bytes,
          .normal_read_bytes = read_bytes,
          .heartbeat_interval = std::chrono::seconds(30)};
}

}  // namespace warren::perf
