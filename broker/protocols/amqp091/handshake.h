// Handshake: start, tune and open, and a new secret later. It decides on which terms a client comes
// in. Owned by the connection; its reactor.
// Source: AMQP 0-9-1 §1.4, §2.2.4, and RabbitMQ's capabilities.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include "broker/amqp_codec/methods.h"
#include "broker/protocols/amqp091/link.h"
#include "broker/protocols/amqp091/listing.h"
#include "broker/protocols/amqp091/output.h"
#include "broker/protocols/amqp091/socket.h"
#include "broker/service/client.h"

namespace warren::amqp091 {

// What the client says it understands.
struct Capabilities {
  bool consumer_cancel_notify = false;
  bool connection_blocked = false;
  bool authentication_failure_close = false;
};

class Handshake {
 public:
  enum class Step : std::uint8_t { header, starting, denied, tuning, opening, running };
  struct Arrival {
    SocketEnds ends;
    bool one_too_many = false;  // which connection.open is told
  };

  Handshake(const Settings& settings, Arrival arrival, service::Client& client, Link& link,
            Output& output);

  // The protocol header has come.
  void start();
  // Any method of channel 0 but connection.close. An error ends the connection. After wrong
  // credentials the step is `denied`.
  Result<void> on_method(const amqp::Method& method);

  Step step() const { return step_; }
  std::string_view step_name() const;
  const Capabilities& peer_can() const { return peer_can_; }
  std::uint16_t channel_max() const { return tuned_.channel_max; }
  bool is_one_too_many() const { return arrival_.one_too_many; }
  // With all that the handshake knows.
  ConnectionListing listing() const;

 private:
  Result<void> on_start_ok(const amqp::ConnectionStartOk& method);
  Result<void> on_tune_ok(const amqp::ConnectionTuneOk& method);
  Result<void> on_open(const amqp::ConnectionOpen& method);
  Result<void> on_update_secret(const amqp::ConnectionUpdateSecret& method);
  service::Address address() const { return {arrival_.ends.peer_host, arrival_.ends.loopback}; }

  const Settings& settings_;
  const Arrival arrival_;
  const std::uint64_t connected_at_ms_;
  service::Client& client_;
  Link& link_;
  Output& output_;
  Step step_ = Step::header;
  Capabilities peer_can_;
  std::string mechanism_;
  std::string client_properties_;  // encoded: a fifth of the memory
  amqp::ConnectionTuneOk tuned_;
};

}  // namespace warren::amqp091
