// The descriptor of RabbitMQ's stream protocol, and its settings. Plain values: any thread.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/plugins/plugin.h"

namespace warren::config {

inline constexpr std::uint64_t largest_stream_frame = 16u << 20;

struct StreamProtocolSettings {
  std::uint64_t stream_frame_max = 1u << 20;  // 0: largest_stream_frame
  std::uint64_t stream_heartbeat_s = 60;
  Milliseconds stream_login_timeout{10'000};
  Milliseconds stream_request_timeout{60'000};
};

std::vector<Setting> stream_protocol_rows();

inline constexpr std::string_view stream_protocol_own_keys[] = {"login_timeout", "request_timeout"};
inline constexpr TextPair stream_protocol_erlang_names[] = {
    {"connection_negotiation_step_timeout", "login_timeout"}};

inline constexpr Plugin stream_protocol_plugin{
    .name = "rabbitmq_stream",
    .key_prefix = "stream",
    .title = "Stream",
    .listener = {"stream", "stream", "streams"},
    .tls_listener = {"stream/ssl", "stream over TLS", "stream/tls stream+tls stream+ssl"},
    .default_port = 5552,
    .advertises_address = true,
    .has_subscription_queues = false,
    .management_name = "rabbitmq_stream_management",
    .rows = stream_protocol_rows,
    .own_keys = stream_protocol_own_keys,
    .erlang_names = stream_protocol_erlang_names};

}  // namespace warren::config
