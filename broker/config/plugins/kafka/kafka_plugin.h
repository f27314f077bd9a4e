// The descriptor of Kafka's protocol, and its settings. Plain values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/config/plugins/plugin.h"

namespace warren::config {

struct KafkaSettings {
  // Connections.
  std::string kafka_vhost = "/";
  std::map<std::string, std::string> kafka_listener_vhosts;  // by the listener's name
  bool kafka_allow_anonymous = true;
  std::string kafka_default_user, kafka_default_pass;
  bool kafka_ssl_cert_login = false;
  std::uint64_t kafka_max_request_size = 16u << 20;
  Milliseconds kafka_login_timeout{10'000};
  Milliseconds kafka_idle_timeout{600'000};

  // The diagnosis.
  Milliseconds kafka_reported_rebalancing{300'000};

  // Producers.

  // Consumers.

  // Topics.
  bool kafka_auto_create_topics = true;
  std::uint64_t kafka_default_partitions = 1;
  Milliseconds kafka_default_retention{604'800'000};  // 0: no limit

  // Groups.
};

std::vector<Setting> kafka_rows();

inline constexpr Plugin kafka_plugin{
    .name = "warren_kafka",
    .key_prefix = "kafka",
    .title = "Kafka",
    .listener = {"kafka", "Kafka", ""},
    .tls_listener = {"kafka/ssl", "Kafka over TLS", "kafka/tls kafka+tls kafka+ssl"},
    .default_port = 9092,
    .advertises_address = true,
    .has_subscription_queues = false,
    .rows = kafka_rows};

}  // namespace warren::config
