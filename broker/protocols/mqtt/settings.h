// Settings: the bounds and login rules of an MQTT connection, beside the common ones. Filled from
// the configuration by node. Immutable once serving: any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/common/connection_settings.h"

namespace warren::mqtt {

struct Settings : protocols::ConnectionSettings {
  std::string vhost = "/";
  std::string exchange = "amq.topic";

  // For clients without a user name. If unset, they are refused.
  std::optional<auth::Credentials> anonymous;
  // If set, these mechanisms take the user name and the client id from a client's certificate.
  std::optional<auth::SaslMechanism> certificate_login, certificate_client_id;
  bool ignore_colons_in_username = false;
  bool disconnect_on_unauthorized = true;
  // Returns the string that a JSON object has under a key. It reads the vhost mappings.
  std::function<std::optional<std::string>(std::string_view json, std::string_view key)>
      find_in_json;

  std::uint32_t max_packet_size_unauthenticated = 65536;
  std::uint32_t max_packet_size_authenticated = 16u << 20;
  std::uint32_t max_session_expiry_interval_seconds = 86400;  // UINT32_MAX: unlimited
  std::uint16_t max_keepalive_seconds = 0;                    // for MQTT 5; 0: unlimited
  std::uint16_t topic_alias_maximum = 16;                     // in each direction
  // Unacknowledged QoS 1 and 2 publishes from a client. It covers a commit's latency at full speed.
  std::uint16_t receive_maximum = 1024;

  std::uint32_t max_subscriptions = 65536;  // of one session
  std::uint16_t prefetch = 10;              // unacknowledged deliveries to a client
  std::uint32_t mailbox_soft_limit = 200;   // QoS 0 messages that wait for a slow client
  std::string durable_queue_type = "classic";
  bool exact_topics = true;  // false: a dot separates topic levels too, as in RabbitMQ
  bool sparkplug = false;

  std::uint32_t packet_limit() const {
    return static_cast<std::uint32_t>(
        std::min<std::uint64_t>(max_packet_size_authenticated, max_message_size));
  }
};

}  // namespace warren::mqtt
