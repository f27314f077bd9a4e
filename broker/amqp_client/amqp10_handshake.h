// Amqp10Handshake: the client's side of an AMQP 1.0 connection's start: the protocol headers, SASL
// and open. Owned by an Amqp10Connection. Pure: one thread. Source: AMQP 1.0 §2.2, §2.4.1, §5.3.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "broker/amqp10_codec/frame.h"
#include "broker/amqp_client/uri.h"

namespace warren::amqp_client {

// The prefix of an open's hostname that selects a vhost in RabbitMQ and Warren.
inline constexpr std::string_view vhost_prefix = "vhost:";

class Amqp10Handshake {
 public:
  // Asked of the broker. The connection fails after twice this time without input.
  static constexpr std::chrono::milliseconds idle_timeout{30'000};

  struct Options {
    std::string product;
    std::string name;                       // the broker lists the connection under it
    std::uint32_t max_frame_size = 131072;  // of incoming frames
  };

  // Writes the first protocol header. `frames` must outlive this.
  Amqp10Handshake(Uri uri, Options options, std::string container_id, amqp10::FrameWriter& frames);

  // Removes the input up to the broker's open from `unread`, and writes the responses. Returns
  // whether the handshake is complete.
  std::expected<bool, std::string> read(std::string_view& unread);
  // From the broker's open; 0 if it needs no heartbeats.
  std::chrono::milliseconds broker_idle_timeout() const { return broker_idle_timeout_; }

 private:
  enum class Step : std::uint8_t { sasl_header, mechanisms, outcome, amqp_header, open, done };

  std::expected<void, std::string> on_header(std::string_view header);
  std::expected<void, std::string> on_frame(amqp10::Value performative);
  std::expected<void, std::string> on_mechanisms(amqp10::Value performative);
  std::expected<void, std::string> on_outcome(amqp10::Value performative);
  std::expected<void, std::string> on_open(amqp10::Value performative);
  void write_open();

  const Uri uri_;
  const Options options_;
  const std::string container_id_;
  amqp10::FrameWriter& frames_;
  Step step_ = Step::sasl_header;
  std::chrono::milliseconds broker_idle_timeout_{0};
};

}  // namespace warren::amqp_client
