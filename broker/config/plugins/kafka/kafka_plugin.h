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
  Milliseconds kafka_reported_transaction{300'000};

  // Producers.
  Milliseconds kafka_transaction_max_timeout{900'000};
  Milliseconds kafka_transactional_id_retention{7 * 24 * 3'600'000};

  // Consumers.

  // Topics.
  bool kafka_auto_create_topics = true;
  std::uint64_t kafka_default_partitions = 1;
  Milliseconds kafka_default_retention{604'800'000};  // 0: no limit

  // Groups.
  Milliseconds kafka_group_initial_delay{3'000};
  Milliseconds kafka_group_min_session_timeout{6'000};
  Milliseconds kafka_group_max_session_timeout{1'800'000};
  Milliseconds kafka_consumer_session_timeout{45'000};
  Milliseconds kafka_consumer_heartbeat_interval{5'000};
  Milliseconds kafka_offsets_retention{7 * 24 * 3'600'000};
};

std::vector<Setting> kafka_rows();

inline constexpr std::string_view kafka_own_keys[] = {""};  // RabbitMQ has none of them
inline constexpr TextPair kafka_columns[] = {{"software_name", "client_properties.product"},
                                             {"software_version", "client_properties.version"}};

inline constexpr Plugin kafka_plugin{
    .name = "warren_kafka",
    .key_prefix = "kafka",
    .title = "Kafka",
    .listener = {"kafka", "Kafka", ""},
    .tls_listener = {"kafka/ssl", "Kafka over TLS", "kafka/tls kafka+tls kafka+ssl"},
    .default_port = 9092,
    .advertises_address = true,
    .advertises_each_listener = true,
    .has_subscription_queues = false,
    .rows = kafka_rows,
    .own_keys = kafka_own_keys,
    .connections = {"list_kafka_connections",
                    "Lists the Kafka connections",
                    "client_id user software_name",
                    "Listing Kafka connections ...",
                    {"client_id", "client_properties.client_id"},
                    kafka_columns}};

}  // namespace warren::config
