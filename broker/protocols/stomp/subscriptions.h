// Subscriptions: handles SUBSCRIBE and UNSUBSCRIBE, which may take several calls to the cluster,
// and creates temporary reply queues. Owned by Commands; lives on its reactor.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "broker/protocols/stomp/deliveries.h"
#include "broker/protocols/stomp/queue_declarer.h"
#include "broker/protocols/stomp/receipts.h"

namespace warren::stomp {

class Subscriptions {
 public:
  Subscriptions(ConnectionContext& context, service::Channel& channel, Receipts& receipts,
                QueueDeclarer& declarer, Deliveries& deliveries)
      : context_(context),
        channel_(channel),
        receipts_(receipts),
        declarer_(declarer),
        deliveries_(deliveries) {}

  // Unless they return an error, both complete or fail the frame. The channel is busy until then.
  Checked<void> subscribe(const Head& head);
  Checked<void> unsubscribe(const Head& head);

  // Both take a reply-to that begins with /temp-queue/. The name is empty until the queue is
  // created.
  std::string_view temp_queue_name(std::string_view reply_to);
  Checked<void> create_temp_queue(std::string_view reply_to);

  // A queue that was created for a SUBSCRIBE that has not completed. Nobody else would delete it.
  QueueId unused_queue() const { return request_.created; }

 private:
  struct Request {
    Destination destination;
    Subscription subscription;
    service::Subscription consumer;
    std::optional<std::string> durable_selector;  // set for a durable subscription's own queue
    QueueId created;
    bool completes_frame = true;
  };

  Checked<void> read_options(const Head& head);
  Checked<void> read_selector(const Head& head);
  Result<void> compare_selector(const catalog::QueueInfo& queue);
  void on_declared(const service::DeclaredQueue& queue);
  void consume(const std::string& queue);
  void fail_on_error(const Result<void>& result);

  ConnectionContext& context_;
  service::Channel& channel_;
  Receipts& receipts_;
  QueueDeclarer& declarer_;
  Deliveries& deliveries_;
  Request request_;  // the subscription that is being created
  std::string scratch_;
};

}  // namespace warren::stomp
