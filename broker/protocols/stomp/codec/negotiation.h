// Chooses the version and the heart-beats from a CONNECT frame. Pure: any thread. Source:
// STOMP 1.2, "Protocol Negotiation" and "Heart-beating".
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/protocols/stomp/codec/frame.h"

namespace warren::stomp {

inline constexpr std::string_view supported_versions = "1.0,1.1,1.2";

std::string_view version_name(Version version);

struct Negotiated {
  Version version = Version::v1_0;
  // As seen by the server. Each is 0 for no heart-beats, or at least a second.
  std::uint32_t send_interval_ms = 0, receive_interval_ms = 0;
};

// Errors are fatal.
Checked<Negotiated> negotiate(const Head& connect);

}  // namespace warren::stomp
