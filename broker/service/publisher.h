// Publisher: takes the messages of one conversation, and decides when each is routed: at once, or
// in its order when the node has a routing lease again. Owned by the conversation; its reactor.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <vector>
#include "broker/service/client.h"
#include "broker/service/fifo.h"
#include "broker/service/order.h"
#include "broker/service/reply_inbox.h"
#include "broker/service/router.h"
#include "broker/service/sender.h"
#include "broker/service/transactor.h"

namespace warren::service {

class Publisher {
 public:
  Publisher(Client& client, Order& order, Sender& sender, Transactor& transactor,
            const ReplyInbox& replies)
      : client_(client),
        order_(order),
        sender_(sender),
        transactor_(transactor),
        replies_(replies),
        router_(client, order.books()) {}

  // A message begins to arrive. During an alarm Client::awaits_cluster() is true from here on, and
  // the protocol waits. A message that was not announced is refused then, with 541.
  void announce();
  // Copies what it keeps. Errors: 403, 404, 406.
  Result<void> publish(const Message& message, PublishTag tag);

  // The same for a body above Settings::body_part_octets, one message at a time. It is routed by
  // its head. Pieces have owners. `last` is the head again, with the end of the body.
  Result<void> begin(const Message& head, PublishTag tag);
  void add(Bytes piece);
  Result<void> end(const Message& last);
  bool is_uploading() const { return upload_ != nullptr || unrouted_ != nullptr; }

  // Whole messages that wait for a route.
  std::size_t waiting() const { return waiting_.size(); }

  // For the conversation.
  Result<void> after_routed(std::string_view call, Order::Step rest);
  void route_waiting();
  void drop_waiting();
  void on_tick(BootTime now);
  void rest();
  void close();

 private:
  struct WaitingPublish {
    queue::Content content;
    bool mandatory = false;
    bool numbered = false;  // by its publisher
    PublishTag tag = 0;
    BootTime deadline{0};
    std::vector<Bytes> pieces;  // of a large body, before the content's own octets
  };

  Result<void> admit();
  bool may_route() { return waiting_.empty() && client_.turn().may_route(); }
  Result<void> route(const Message& message);
  Result<void> route_whole(const Message& message, PublishTag tag);
  Result<Upload> route_upload(Message head, PublishTag tag, std::span<const Bytes> pieces);
  Result<void> route_late(const WaitingPublish& publish);
  Result<void> begin_upload(const Message& head, PublishTag tag, std::span<const Bytes> pieces);
  Result<void> send(const Message& message, PublishTag tag, const Destinations& to,
                    const Upload* upload);
  WaitingPublish begin_wait(const Message& message, PublishTag tag, std::vector<Bytes> pieces);
  void end_wait(const WaitingPublish& publish);

  Client& client_;
  Order& order_;
  Sender& sender_;
  Transactor& transactor_;
  const ReplyInbox& replies_;
  Router router_;
  bool announced_ = false;
  Fifo<WaitingPublish> waiting_;
  // The message whose pieces are arriving, before and after it is routed.
  std::unique_ptr<WaitingPublish> unrouted_;
  std::unique_ptr<Upload> upload_;
  std::function<void()> when_routed_;
};

}  // namespace warren::service
