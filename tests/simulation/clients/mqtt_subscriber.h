// MqttSubscriber: a persistent MQTT client that fills its session's queue and receives from it at
// QoS 2, using mqtt::MqttSession as the front end does. It often reconnects, with or without
// closing its old connection. It checks that each message arrives once and in order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/protocols/mqtt/session/mqtt_session.h"
#include "tests/simulation/clients/publishing_channel.h"
#include "tests/simulation/cluster.h"

namespace warren::simulation {

class MqttSubscriber {
 public:
  MqttSubscriber(Cluster& cluster, std::size_t number)
      : cluster_(cluster), world_(cluster.world), number_(number) {}

  // If `is_finishing`, it only empties its queue and disconnects.
  void step(bool is_finishing);
  // Empty once it has finished.
  std::string leftover() const;

 private:
  // The broker's end of a connection.
  struct Connection final : mqtt::MqttSessionSink, service::GroupSink {
    void on_session_opened(Result<bool> is_present) override;
    void on_session_lost(mqtt::MqttSessionLoss) override { close(); }
    void on_received(std::uint16_t, service::PublishResult) override {}
    void on_outcomes(std::span<const queue::CommandOutcome>) override {}
    void on_deliveries(std::vector<queue::Delivery> deliveries) override;
    void on_consumer_cancelled(ConsumerNumber) override { close(); }

    bool is_alive() const { return key != 0 && !session.expired(); }
    void send_waiting();
    void send_publish(const queue::Delivery& delivery);
    void send_release(std::uint16_t id);
    void await_ack(std::function<void()> on_ack);
    void close();

    MqttSubscriber* client = nullptr;
    service::Groups* groups = nullptr;
    std::uint64_t key = 0;
    std::weak_ptr<mqtt::MqttSession> session;  // ends with the process
    PublishingChannel channel;
    bool is_open = false;
    std::deque<queue::Delivery> waiting;
    std::set<std::uint16_t> in_flight;
    BootTime last_ack{};
  };

  bool purges() const { return number_ % 2 == 1; }
  std::string client_id() const { return "subscriber" + std::to_string(number_); }
  bool declare_queue(Process& process);
  void connect();
  void publish();
  void on_publish(std::uint16_t id, std::uint64_t message);
  std::string unfinished_exchanges() const;

  Cluster& cluster_;
  World& world_;
  const std::size_t number_;
  QueueId queue_;
  GroupId group_;
  std::deque<Connection> connections_;
  Connection* current_ = nullptr;  // the client reads only from this one
  std::uint64_t published_ = 0;
  // Messages are identified by Delivery::number.
  std::uint64_t last_accepted_ = 0;
  std::map<std::uint16_t, std::uint64_t> unreleased_;
};

}  // namespace warren::simulation
