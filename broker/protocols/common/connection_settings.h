// ConnectionSettings: the bounds of a client's connection that the messaging protocols share, each
// with its unit and the reason for its default. Immutable once serving: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "broker/auth/sasl.h"
#include "broker/base/clock.h"
#include "broker/service/settings.h"

namespace warren::protocols {

// What an unfinished body must receive within the stall timeout, while other publishers wait for
// its memory.
inline constexpr std::uint64_t least_body_progress = 64u << 10;

struct ConnectionSettings : service::Settings {
  std::uint32_t frame_max = 131072;
  std::uint32_t initial_frame_max = 8192;  // during the handshake; room for a token as password
  std::uint16_t heartbeat_seconds = 60;

  Milliseconds handshake_timeout{10'000};
  Milliseconds close_timeout{30'000};    // for the peer's answer; less with a short heartbeat
  Milliseconds disconnect_grace{3'000};  // for the peer to read our last bytes

  // Unsent output per connection above which no further parts of large bodies are fetched.
  std::size_t body_ahead_bytes = 2u << 20;
  // Unsent output per connection above which no more deliveries are written.
  std::size_t output_bytes = 8u << 20;
  // Additional output allowed for responses: gets, returns and confirms. Above it, reading stops.
  std::size_t answer_bytes = 2u << 20;
  std::size_t read_buffer_bytes = 256u << 10;  // at most; a connection starts with a 64th
  // Total for all connections of a reactor. Above it, a buffer grows only to fit a frame, not for
  // speed.
  std::size_t input_bytes = 16u << 20;

  std::vector<auth::SaslMechanism> mechanisms = auth::builtin_sasl_mechanisms();

  std::string product = "Warren";
  std::string version = "0.1.0";
  std::string platform = "C++23";
  std::string copyright = "Copyright the Warren authors";
  std::string information = "Licensed under the Apache License 2.0";
};

}  // namespace warren::protocols
