// SessionDescription: adds one session to the description of its connection. A session is also
// listed as a channel, which has the sums and the consumers of its links. A short-lived value on
// the connection's reactor.
#pragma once

#include "broker/inspect/amqp10_rows.h"
#include "broker/service/client_description.h"

namespace warren::amqp10 {

class SessionDescription {
 public:
  // `row` has no links yet. REQUIRES: no other session is added to `connection` while this lives.
  SessionDescription(const service::Client& client, const service::ListingRequest& request,
                     service::ClientDescription& connection, inspect::Amqp10Session row);

  void add(inspect::IncomingLink link);
  void add(inspect::OutgoingLink link);
  // Call it once for each channel that the session or one of its links has opened.
  void add(const service::Channel& channel);

 private:
  const service::Client& client_;
  const service::ListingRequest& request_;
  const ChannelNumber number_;
  service::ChannelDescription& channel_;
  inspect::Amqp10Session* session_ = nullptr;  // null: sessions were not requested
};

}  // namespace warren::amqp10
