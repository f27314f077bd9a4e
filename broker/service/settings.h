// Settings: the bounds of a client, whatever its protocol, each with its unit and the reason for
// its default. Filled from the configuration by node. Immutable once serving: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include "broker/base/clock.h"
#include "broker/service/interceptor_settings.h"

namespace warren::service {

struct Settings {
  Milliseconds publish_timeout{15'000};      // for a waiting publish that wants a confirm
  Milliseconds synchronous_timeout{20'000};  // last resort above the cluster's own 15 s
  Milliseconds tick{250};                    // how often the clients' timeouts are checked

  std::uint64_t max_message_size = 128ull << 20;
  // Limit on a message's properties, or on a definition's names and arguments, where the protocol
  // has no limit of its own. Every consumer can receive this much in one piece.
  std::size_t head_bytes = 131064;
  // A longer body is sent ahead of its message in parts of this size, which bounds one log entry.
  std::uint64_t body_part_bytes = 1u << 20;
  // Uncommitted body parts per client; above this, reading stops. Large enough to keep the disk
  // busy, and small enough not to delay other clients. Also limits the direct replies that their
  // callers have not taken yet.
  std::size_t upload_bytes = 4u << 20;
  // How long a stream keeps a large body that is being sent to a consumer: as long as a consumer
  // may hold a message. A client that has not read it by then may be disconnected.
  Milliseconds body_hold_timeout{30 * 60'000};
  // Publishes per client that may wait while the node cannot route; above this, reading stops.
  std::size_t publish_hold_bytes = 8u << 20;
  // Limits on a transaction's uncommitted publishes. Each group's share becomes one log entry,
  // which must not delay other clients. Above the first limit, bodies are sent ahead of their
  // messages. The second limits what remains for the entry, mostly properties.
  std::size_t tx_ahead_bytes = 4u << 20;
  std::size_t tx_bytes = 32u << 20;

  // Published during an alarm by a client that has acks, a commit or the rest of a body to send, so
  // that those are read. Enough for what a client has under way when the alarm begins.
  std::size_t alarm_allowance_bytes = 4u << 20;
  // The same for a transaction that was open when a memory alarm began. Its bodies go to the log.
  std::size_t tx_alarm_allowance_bytes = 128u << 20;
  // A large transaction that an alarm blocks for this long is aborted: it may be the cause.
  Milliseconds tx_blocked_timeout{60'000};
  // A client is stalled when it takes no output, or hardly continues a body, for this long. Longer
  // than a pause for garbage collection, and shorter than common RPC timeouts.
  Milliseconds stall_timeout{10'000};

  // Limits per client and turn: the queues that its publishes reach, their bytes, and its
  // deliveries. Each amounts to a few milliseconds of work.
  std::size_t turn_targets = 1024;
  std::size_t turn_bytes = 256u << 10;
  std::size_t turn_deliveries = 4096;

  std::uint16_t default_prefetch = 0;  // for consumers that set none; 0: unlimited
  std::uint32_t consumer_max = 65536;  // per channel
  // How long a consumer may hold a message; 0: for ever. x-consumer-timeout overrides it.
  Milliseconds consumer_timeout{30 * 60'000};
  bool counts_nacks = false;  // as failed deliveries, unless a policy or the vhost decides

  // For the permissions that the server of an authentication back end grants; see GrantCache.
  Milliseconds grant_lifetime{60'000};
  Milliseconds grant_outage_grace{300'000};

  std::string default_queue_type = "classic";  // for vhosts that set none
  bool balances_queues = false;                // unless a policy or an argument names a locator
  InterceptorSettings interceptors{};
};

}  // namespace warren::service
