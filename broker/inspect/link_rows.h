// The row of a federation link. Nodes send it to each other, so its fields keep their order. A pure
// value: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace warren::inspect {

// Times are in milliseconds since 1970, and 0 if unknown. No text has a password.
struct FederationLink {
  std::string id, vhost;
  std::string type;  // "exchange" or "queue"
  std::string name;  // of the downstream exchange or queue
  std::string upstream, policy;
  std::string source;        // the upstream's exchange or queue
  std::string consumer_tag;  // of a queue link
  std::string uri;
  std::string node;  // its owner; the reporting node if it has none
  // "starting", "running", "blocked" (by a full queue or an alarm), "error" or "paused".
  std::string status;
  std::uint64_t since_ms = 0;  // when the status began; failed attempts do not change it
  std::string reason;          // why it is blocked or has an error
  std::string last_error;      // kept after the link has recovered
  std::uint64_t last_error_ms = 0;
  std::optional<std::uint64_t> backlog;   // messages that wait at the upstream
  std::uint64_t messages = 0;             // transferred since the link started on its node
  std::uint64_t messages_per_minute = 0;  // the rate of the last few seconds
  std::uint64_t last_message_ms = 0;
};

}  // namespace warren::inspect
