// The queries with which operators list and inspect MQTT sessions. They need feature level 4. Pure:
// any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/base/bytes.h"
#include "broker/base/clock.h"
#include "broker/protocols/mqtt/state/mqtt_command.h"

namespace warren::mqtt {

class MqttSessionTable;

// Times are in milliseconds since the Unix epoch; 0: none.
struct MqttSessionSummary {
  MqttSessionKey key;
  NodeId node;  // of its connection; none while it is offline
  std::uint32_t expiry_s = 0;
  std::uint64_t expires_at_ms = 0;
  bool has_ended = false;  // only its cleanup is left
  bool has_will = false;
};

struct MqttSessionDetails {
  static constexpr std::size_t max_will_bytes = 192u << 10;

  MqttSessionSummary summary;
  std::uint64_t unreleased = 0, uncompleted = 0;  // QoS 2 exchanges from and to the client
  // Of the newest will.
  std::uint32_t will_delay_s = 0;
  std::uint64_t will_due_at_ms = 0;
  std::string will;  // the beginning of its stored form
};

struct MqttSessionSearch {
  // One answer visits at most this many records, so that it does not delay the group's clients.
  static constexpr std::size_t page_records = 4096, page_bytes = 256u << 10;

  MqttSessionKey from;
  bool stays_in_vhost = false;  // that of `from`
  std::string text;             // that client ids must contain, ignoring ASCII case
};

struct MqttSessionPage {
  std::vector<MqttSessionSummary> sessions;  // in the order of their keys
  std::optional<MqttSessionKey> next;        // the next search's `from`
};

bool client_id_contains(std::string_view client_id, std::string_view text);

// The decoders return nothing for a malformed answer.
Bytes mqtt_list_query(const MqttSessionSearch& search);
std::optional<MqttSessionPage> decode_mqtt_session_page(std::string_view answer);
// The answer is empty if the session has no record.
Bytes mqtt_details_query(const MqttSessionKey& key);
std::optional<MqttSessionDetails> decode_mqtt_session_details(std::string_view answer);
// From feature level 6. Asks whether the connection of `epoch` was made within the last `period`,
// and the session has subscriptions or packet ids. The answer is empty unless that epoch is the
// session's latest.
Bytes mqtt_recent_use_query(const MqttSessionKey& key, MqttEpoch epoch, Milliseconds period);
std::optional<bool> decode_mqtt_recent_use(std::string_view answer);

// Returns nothing for any other payload. `now` is the group's time, and `wall_now` the same moment
// on the wall clock.
std::optional<Bytes> answer_session_query(const MqttSessionTable& table, std::string_view payload,
                                          Stamp now, std::uint64_t wall_now);

}  // namespace warren::mqtt
