// LinkStatus: the live state of one federation link. It is kept only in the memory of the node that
// runs the link. A pure value: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace warren::federation {

// `running` means that messages can flow. A link is `blocked` while it is connected, but a full
// queue or an alarm stops them.
enum class LinkState : std::uint8_t { starting, running, blocked, error };

// Times are in milliseconds since 1970, and 0 if the event has not happened. No text has a
// password.
struct LinkStatus {
  LinkState state = LinkState::starting;
  std::uint64_t since_ms = 0;  // when the state began; failed attempts do not change it
  std::string reason;          // why it is blocked or has an error
  std::string uri;             // of the current or last attempt
  std::string last_error;      // kept after the link has recovered
  std::uint64_t last_error_ms = 0;
  std::optional<std::uint64_t> backlog;   // messages that wait at the upstream, if known
  std::uint64_t messages = 0;             // transferred since the link started on this node
  std::uint64_t messages_per_minute = 0;  // the rate of the last few seconds
  std::uint64_t last_message_ms = 0;
};

}  // namespace warren::federation
