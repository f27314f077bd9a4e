// Qos2Publisher: turns the publishes and acknowledgements of a client's channels into QoS 2 steps
// of its MqttSession. It must be destroyed before both; lives on their reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "broker/protocols/mqtt/session/mqtt_session.h"
#include "broker/service/publish/destinations.h"

namespace warren::service {
class Channel;
class Client;
class NamedTransaction;
}  // namespace warren::service

namespace warren::mqtt {

class Qos2Publisher {
 public:
  Qos2Publisher(service::Client& client, MqttSession& session)
      : client_(client), session_(session) {}
  ~Qos2Publisher();

  // Pass the result to the Publisher with one message, drop it, and then call end(). The outcome
  // goes to MqttSessionSink::on_received(). REQUIRES: the session has not received this id.
  service::Enlistment begin(std::uint16_t packet_id);
  void end();
  // If true, stop reading until the session reports a result or finishes a release.
  bool is_full() const;

  // Handles a PUBREC: acknowledges the delivery and records its packet id, atomically. If that
  // fails, the session is lost and the message is delivered again.
  void acknowledge(service::Channel& channel, DeliveryTag tag, std::uint16_t packet_id,
                   std::function<void()> done);

 private:
  struct Pending {
    std::shared_ptr<service::NamedTransaction> transaction;
    Qos2Queue::Step step;
  };

  void commit(const Pending& pending, Qos2Queue& steps);
  void forget(const Qos2Step& step);

  service::Client& client_;
  MqttSession& session_;
  Fifo<Pending> unfinished_;  // inbound messages without a result
  service::CallbackGuard guard_;
};

}  // namespace warren::mqtt
