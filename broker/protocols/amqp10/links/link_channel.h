// LinkChannel: the service::Channel of a link to a queue or an exchange, and the queue that the
// link may create. Errors of the service fail the link. Owned by that link; lives on its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include "broker/protocols/amqp10/address.h"
#include "broker/protocols/amqp10/links/link.h"
#include "broker/protocols/common/unused_delivery_sink.h"
#include "broker/service/channel.h"

namespace warren::amqp10 {

// A link has one direction. This class stands in for the sink of the other, which is never called.
class LinkChannel final : private service::ChannelSink,
                          private service::PublishSink,
                          private protocols::UnusedDeliverySink {
 public:
  using WithQueue = std::function<Checked<void>(const std::string& name)>;
  using OnError = std::function<void(const Error&)>;

  LinkChannel(Link& link, service::PublishSink& publishes);
  LinkChannel(Link& link, service::DeliverySink& deliveries);

  service::Channel* operator->() { return &channel_; }
  const service::Channel* operator->() const { return &channel_; }
  service::Channel& operator*() { return channel_; }
  const service::Channel& operator*() const { return channel_; }

  // Null if it does not exist. No permission is checked.
  const catalog::QueueInfo* find_queue(const std::string& name) const;
  // An existing queue is used whatever its properties are. A new one is durable, whatever the
  // link's terminus is, because any link may send it durable messages.
  Checked<void> ensure_queue(const std::string& name, const WithQueue& then);
  // Creates an exclusive queue, which close() deletes.
  Checked<void> create_temporary_queue(const WithQueue& then, amqp::FieldTable arguments = {});
  // Makes a call of the channel whose error goes to `on_error`, now or later, instead of failing
  // the link. REQUIRES: the link makes all its later calls in this way.
  void attempt(const std::function<Result<void>()>& call, const OnError& on_error);

  // Pre-settled deliveries that were not reported as sent return to their queue.
  void close(const std::function<void()>& done);

 private:
  service::Client& client() const { return link_.place().context.client; }
  void on_refused(const Error& error, Cause cause) override;
  void on_ready() override { link_.wake(); }

  void on_published(service::PublishTag, service::PublishResult) override {}
  void on_returned(const queue::Content&, std::span<const Bytes>) override {}

  Link& link_;
  service::Channel channel_;
  QueueId temporary_queue_;
  OnError on_error_;
};

// JMS clients mark a destination by a capability.
JmsType jms_type_of(const Symbols& capabilities);

// The dynamic-node-properties of a queue that is deleted with its link.
Value temporary_node_properties();

// Makes a Source or a Target describe such a queue. `address` must outlive it.
template <typename Terminus>
void describe_temporary(Terminus& terminus, const std::string& address) {
  terminus.address = address;
  terminus.durable = terminus.timeout = 0;
  terminus.expiry_policy = "link-detach";
  terminus.dynamic_node_properties = temporary_node_properties();
}

}  // namespace warren::amqp10
