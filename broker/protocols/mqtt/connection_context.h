// ConnectionContext: the state that the parts of one MQTT connection share. Owned by the
// connection; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "broker/protocols/mqtt/codec/packets.h"
#include "broker/protocols/mqtt/output.h"
#include "broker/protocols/mqtt/pending_filters.h"
#include "broker/protocols/mqtt/session/mqtt_session.h"
#include "broker/protocols/mqtt/settings.h"

namespace warren::mqtt {

struct ConnectionContext {
  const Settings& settings;
  service::Client& client;
  Output& output;
  MqttSession& session;
  const std::shared_ptr<PendingFilters> pending_filters;
  // Disconnects the client. The connection's parts are closed at the end of the turn.
  const std::function<void(ReasonCode, std::string_view text)> fail;

  // From CONNECT. The three limits are the client's.
  Version version = Version::v3_1_1;
  bool is_bridge = false;
  std::string client_id{};
  std::uint32_t session_expiry_seconds = 0;
  std::uint32_t maximum_packet_size = largest_packet_bytes;
  std::uint16_t receive_maximum = UINT16_MAX;
  std::uint16_t topic_alias_maximum = 0;

  // Like fail(), for an error of the service.
  void fail_with(const Error& error) const;
  // Error: 403. Call it inside service::Login::attempt().
  Result<void> check_publish(std::string_view routing_key) const;
};

}  // namespace warren::mqtt
