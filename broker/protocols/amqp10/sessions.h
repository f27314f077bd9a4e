// Sessions: the sessions of one connection, and their limits. Owned by the connection; lives on its
// reactor. Source: AMQP 1.0 §2.5.1, §2.5.2.
#pragma once

#include <cstdint>
#include "broker/protocols/amqp10/endpoint_table.h"
#include "broker/protocols/amqp10/session.h"

namespace warren::amqp10 {

class Sessions {
 public:
  explicit Sessions(ConnectionContext& context) : context_(context) {}

  // `channel_max` is the client's. An error ends the connection.
  Checked<void> on_frame(const Frame& frame, std::uint16_t channel_max);

  // As in Session, for all sessions.
  void on_turn_end();
  void on_tick(BootTime now);
  void rest();
  void finish();
  void abort();
  bool is_released() const;
  void describe(const service::ListingRequest& request,
                service::ClientDescription& connection) const;

 private:
  Checked<void> begin(const Frame& frame, std::uint16_t channel_max);

  ConnectionContext& context_;
  EndpointTable<Session> sessions_;
};

}  // namespace warren::amqp10
