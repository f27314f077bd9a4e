#include "broker/amqp_client/handshake.h"

#include <fmt/format.h>

#include <algorithm>

namespace warren::amqp_client {

std::expected<void, std::string> Handshake::handle(const amqp::Method& method,
                                                   amqp::FrameWriter& writer) {
  if (amqp::info_of(method).key() != expected_->key())
    return std::unexpected(unexpected_method(*expected_, method));
  if (std::holds_alternative<amqp::ConnectionStart>(method)) {
    const bool external = uri_.logs_in_by_certificate;
    const char* mechanism = external ? "EXTERNAL" : "PLAIN";
    const std::string response =
        external ? "" : '\0' + uri_.account.user + '\0' + uri_.account.password;
    writer.method(control_channel, amqp::ConnectionStartOk{
                                       options_.client_properties, mechanism, {response}, "en_US"});
    expected_ = &amqp::ConnectionTune::info;
  } else if (const auto* tune = std::get_if<amqp::ConnectionTune>(&method)) {
    const std::uint32_t frame_max =
        tune->frame_max == 0 ? options_.frame_max
                             : std::clamp<std::uint32_t>(tune->frame_max, amqp::frame_max_minimum,
                                                         options_.frame_max);
    writer.set_frame_max(frame_max);
    if (tune->channel_max != 0)
      options_.channel_max = std::min(options_.channel_max, tune->channel_max);
    writer.method(control_channel, amqp::ConnectionTuneOk{options_.channel_max, frame_max,
                                                          options_.heartbeat_timeout_s});
    writer.method(control_channel, amqp::ConnectionOpen{uri_.vhost.value_or("/")});
    expected_ = &amqp::ConnectionOpenOk::info;
  } else {
    expected_ = nullptr;
  }
  return {};
}

std::string unexpected_method(const amqp::MethodInfo& expected, const amqp::Method& received) {
  return fmt::format("expected {}, got {}", expected.name, amqp::info_of(received).name);
}

}  // namespace warren::amqp_client
