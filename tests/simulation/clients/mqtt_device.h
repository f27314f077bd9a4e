// MqttDevice: an MQTT client that uses mqtt::MqttSession as the front end does. It often
// reconnects, with or without closing its old connection. A persistent device publishes at QoS 2;
// any other ends its sessions, and checks that exactly the ended sessions lose their queue.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/session/mqtt_session.h"
#include "tests/simulation/checkers/mqtt_checker.h"
#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

// Returns the command that declares a durable queue through that node.
catalog::DeclareQueue durable_queue(const Process& process, std::string name);

class MqttDevice {
 public:
  // Messages go to all `targets`, and each will to one of them.
  MqttDevice(Cluster& cluster, MqttChecker& checker, const std::vector<catalog::QueueInfo>& targets,
             std::size_t number)
      : cluster_(cluster),
        world_(cluster.world),
        checker_(checker),
        targets_(targets),
        number_(number) {}

  // If `is_finishing`, it only completes its exchanges and disconnects.
  void step(bool is_finishing);
  // Empty once it has finished.
  std::string leftover() const;

 private:
  struct Connection final : mqtt::MqttSessionSink {
    void on_session_opened(Result<bool> is_present) override;
    void on_session_lost(mqtt::MqttSessionLoss loss) override;
    void on_received(std::uint16_t packet_id, service::PublishResult result) override;
    bool is_alive() const { return !is_closed && !session.expired(); }
    void publish(std::uint16_t packet_id, Publication message);
    void close(bool drops_will);

    MqttDevice* device = nullptr;
    Process* process = nullptr;
    std::uint64_t reactor = 0;
    std::weak_ptr<mqtt::MqttSession> session;  // ends with the process
    PublishingChannel channel;
    std::vector<mqtt::Qos2Queue::Step> unrouted;
    std::optional<std::size_t> will;
    bool delays_will = false, is_open = false, is_closed = false;
    QueueId earlier_queue, own_queue;
  };
  struct Exchange {
    std::uint16_t packet_id = 0;
    std::size_t message = 0;
    bool is_received = false;
  };

  bool is_persistent() const { return number_ > 0; }
  std::string client_id() const { return "device" + std::to_string(number_); }
  void connect();
  std::string make_will(Connection& connection);
  void on_opened(Connection& connection, bool is_present);
  void probe_replaced(mqtt::MqttEpoch current);
  void subscribe(Connection& connection, bool is_present);
  void check_own_queue(const Connection& connection);
  void publish();
  void send(Exchange& exchange);

  Cluster& cluster_;
  World& world_;
  MqttChecker& checker_;
  const std::vector<catalog::QueueInfo>& targets_;
  const std::size_t number_;
  std::deque<Connection> connections_;
  Connection* current_ = nullptr;
  std::vector<Exchange> exchanges_;  // oldest first
  QueueId last_queue_;
  bool has_opened_ = false;
};

}  // namespace warren::simulation
