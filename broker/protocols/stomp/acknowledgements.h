// Acknowledgements: handles ACK and NACK. A cumulative one covers only its own subscription, so
// this class keeps the unacknowledged tags of each such subscription, even after it has ended.
// Owned by Commands; lives on its reactor. Source: STOMP 1.2, "SUBSCRIBE ack Header".
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/codec/message_headers.h"
#include "broker/protocols/stomp/connection_context.h"
#include "broker/service/channel.h"

namespace warren::stomp {

// By consumer tag.
using DeliveryTags = std::map<std::string, Fifo<DeliveryTag>, std::less<>>;

class Acknowledgements {
 public:
  Acknowledgements(ConnectionContext& context, service::Channel& channel)
      : context_(context), channel_(channel) {}

  // Records a delivery to a subscription with ack:client.
  void add_cumulative(std::string_view consumer_tag, DeliveryTag tag);
  Checked<void> settle(const Head& head);
  // Moves the tags that the frame covers to `taken`. After an ABORT, pass those to restore().
  Checked<void> settle_in(service::NamedTransaction& transaction, const Head& head,
                          DeliveryTags& taken);
  void restore(const DeliveryTags& taken);

 private:
  Checked<DeliveryId> read_id(const Head& head) const;
  queue::SettleKind kind_of(const Head& head) const;
  template <typename Each>
  bool take_covered(const DeliveryId& id, Each each);

  ConnectionContext& context_;
  service::Channel& channel_;
  DeliveryTags unacked_;      // each list ascends
  std::size_t prune_at_ = 0;  // the size at which empty lists are removed
};

}  // namespace warren::stomp
