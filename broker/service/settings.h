// Settings: the bounds of a client, whatever its protocol, each with its unit and the reason for
// its default. Filled from the configuration by node. Immutable once serving: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>
#include "broker/base/clock.h"

namespace warren::service {

struct Settings {
  Milliseconds publish_timeout{15'000};      // of a waiting publish that wants a confirm
  Milliseconds synchronous_timeout{20'000};  // last resort above the cluster's own 15 s
  Milliseconds tick{250};                    // how often the clients' clocks are looked at

  std::uint64_t max_message_size = 128ull << 20;
  // Of a message's properties, or a definition's names and arguments, where the protocol has no
  // bound of its own: what every consumer takes in one piece.
  std::size_t head_octets = 131064;
  // A longer body goes ahead of its message in parts of this size: what one log entry may weigh.
  std::uint64_t body_part_octets = 1u << 20;
  // Parts that are not committed, a client: beyond it, reading stops. Enough for the disk to have
  // something to do, and little for others to wait behind.
  std::size_t upload_octets = 4u << 20;
  // For so long a stream keeps the large body that a consumer is being sent: as long as a consumer
  // may hold a message. A client that has not taken it by then may be ended.
  Milliseconds body_hold_timeout{30 * 60'000};
  // Publishes that wait while nothing may be routed, a client: beyond it, reading stops.
  std::size_t publish_hold_octets = 8u << 20;
  // Publishes of a transaction until its commit: each group's are one log entry, which is not to
  // keep others waiting. Beyond the first, bodies go ahead of their messages; what stays for the
  // entry, properties above all, may come to the second.
  std::size_t tx_ahead_octets = 4u << 20;
  std::size_t tx_octets = 32u << 20;

  // One turn of one client: the queues that its publishes reach, their octets, and its deliveries.
  // Each is a few milliseconds of work.
  std::size_t turn_targets = 1024;
  std::size_t turn_octets = 256u << 10;
  std::size_t turn_deliveries = 4096;

  std::uint16_t default_prefetch = 0;  // of consumers that name none; 0: unlimited
  std::uint32_t consumer_max = 65536;  // a conversation
  // How long a consumer may hold a message; 0: for ever. x-consumer-timeout overrides it.
  Milliseconds consumer_timeout{30 * 60'000};

  std::string default_queue_type = "classic";        // in vhosts that name none
  std::vector<std::string> loopback_users{"guest"};  // these only from this host
};

}  // namespace warren::service
