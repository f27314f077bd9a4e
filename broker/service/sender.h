// Sender: turns a routed message into commands and direct replies, and decides what its publisher
// is told of it. Owned by the conversation; its reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include "broker/service/client.h"
#include "broker/service/content_block.h"
#include "broker/service/destinations.h"
#include "broker/service/order.h"
#include "broker/service/sinks.h"
#include "broker/service/tally.h"

namespace warren::service {

// Without origin and queues. `upload`: of its body, or null.
queue::Publish command_of(const Message& message, const Delay& delay, const Upload* upload,
                          ContentBlock& block);

class Sender {
 public:
  Sender(Client& client, Order& order, PublishSink& sink)
      : client_(client), order_(order), sink_(sink) {}

  // One command a group, with all of its queues that the message reaches.
  void send(const Message& message, PublishTag tag, const Destinations& to, const Upload* upload);
  // REQUIRES: `piece` has an owner.
  void send_piece(Upload& upload, Bytes piece);
  // `each` is called for each address, whether it took the reply or not.
  void send_replies(const Destinations& to, const queue::Content& content, bool mandatory,
                    const std::function<void()>& each);
  void give_back(const queue::Content& content, std::span<const Bytes> pieces);
  // Of a publish that was not sent.
  void refuse(PublishTag tag) { count(tag, Tally::Vote::no); }

  void on_published(PublishTag tag, queue::OutcomeCode code);
  void on_part_decided(std::uint64_t octets);
  void rest() { tally_.rest(); }
  void close() { on_part_decided(uploading_octets_); }

 private:
  void count(PublishTag tag, Tally::Vote vote);

  Client& client_;
  Order& order_;
  PublishSink& sink_;
  Tally tally_;
  std::uint64_t uploading_octets_ = 0;
};

}  // namespace warren::service
