// Subscriptions: the consuming half of a connection. It takes the decoded commands for
// subscriptions and offsets, checks permissions, and writes their responses, Deliver and
// ConsumerUpdate. Owned by the connection, after the client has entered its vhost; lives on its
// reactor. docs/internals/decisions/0049-stored-offsets-and-consumer-groups.md.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "broker/base/clock.h"
#include "broker/protocols/stream_protocol/subscriptions/requests.h"
#include "broker/protocols/stream_protocol/subscriptions/subscription_host.h"
#include "broker/service/client.h"
#include "broker/service/client_description.h"

namespace warren::stream_protocol {

class Subscriptions {
 public:
  // The client and the host must outlive it.
  Subscriptions(service::Client& client, SubscriptionHost& host, const SubscriptionLimits& limits);
  ~Subscriptions();

  // --- The client's commands. Views need to be valid only during the call. REQUIRES: !is_busy().
  void subscribe(std::uint32_t correlation, SubscribeRequest request);
  void unsubscribe(std::uint32_t correlation, std::uint8_t id);
  void add_credit(std::uint8_t id, std::uint16_t credit);
  void store_offset(std::string_view name, std::string_view stream, std::uint64_t offset);
  void query_offset(std::uint32_t correlation, std::string_view name, std::string_view stream);
  void resolve_offset(std::uint32_t correlation, std::string_view stream, OffsetSpec start);
  // The response to a ConsumerUpdate.
  void on_consumer_update(std::uint32_t correlation, OffsetSpec start);
  // The client has announced version 2 of Deliver.
  void use_deliver_version_2();

  // If true, further commands must wait for SubscriptionHost::on_subscriptions_ready().
  bool is_busy() const;
  // Call it after each completed write, when there may be room for more chunks.
  void on_written();
  // Call it at each tick, and after a new token. It notices deleted streams and lost permissions.
  void check(BootTime now);
  // Ends the subscriptions to a stream without a call to the host. Returns whether there were any.
  bool drop_stream(QueueId stream);

  // Ends all subscriptions and sends the remaining offsets. Nothing more is written. It may be
  // called again, and the destructor calls it.
  void begin_close();
  // True once all offsets that the client has stored are committed.
  bool is_done() const;

  bool empty() const;
  // Adds ClientDescription::log_subscriptions.
  void describe(const service::ListingRequest& request,
                service::ClientDescription& description) const;

 private:
  class State;
  std::unique_ptr<State> state_;
};

}  // namespace warren::stream_protocol
