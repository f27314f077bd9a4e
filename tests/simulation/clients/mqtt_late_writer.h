// MqttLateWriter: an MQTT client whose connections hang. Each prepares a change of subscriptions
// and a retained message, and submits them long after it was replaced or has disconnected. Neither
// may take effect once a later connection has opened.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "broker/protocols/mqtt/session/mqtt_session.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class MqttLateWriter {
 public:
  explicit MqttLateWriter(Cluster& cluster) : cluster_(cluster), world_(cluster.world) {}

  // If `is_finishing`, it only ends its connections.
  void step(bool is_finishing);
  // Empty once its connections have ended and all fences are lifted.
  std::string leftover() const;

 private:
  struct Connection final : mqtt::MqttSessionSink, service::GroupSink {
    void on_session_opened(Result<bool> is_present) override;
    void on_session_lost(mqtt::MqttSessionLoss /*loss*/) override {}
    void on_received(std::uint16_t /*packet_id*/, service::PublishResult /*result*/) override {}
    void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
    bool is_alive() const { return !has_ended && !session.expired(); }

    MqttLateWriter* client = nullptr;
    Process* process = nullptr;
    std::uint64_t reactor = 0, key = 0;
    std::weak_ptr<mqtt::MqttSession> session;  // ends with the process
    std::optional<catalog::MqttAuthor> author;
    std::optional<catalog::QueueInfo> store;
    BootTime writes_at = never;
    bool is_closed = false, has_left = false, is_late = false, has_ended = false;
  };

  void connect();
  void on_opened(Connection& connection);
  void write(Connection& connection);
  void retain(Connection& connection);
  void on_retained(const Connection& connection, queue::OutcomeCode code);

  Cluster& cluster_;
  World& world_;
  std::deque<Connection> connections_;
  mqtt::MqttEpoch latest_;  // of the connections that have opened
};

}  // namespace warren::simulation
