// Conversation: one ordered line of a client's work: an AMQP channel, a request of the HTTP API. It
// connects its parts, brings each the news of the groups, and decides the order in which they
// close. Owned by its protocol; its client's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>
#include "broker/service/client.h"
#include "broker/service/definer.h"
#include "broker/service/order.h"
#include "broker/service/publisher.h"
#include "broker/service/sinks.h"
#include "broker/service/subscriber.h"

namespace warren::service {

class Conversation final : private GroupSink {
 public:
  struct Sinks {
    ConversationSink& conversation;
    PublishSink& publishes;
    DeliverySink& deliveries;
  };
  // `number` is its own among the client's. The client and the sinks live until close().
  // REQUIRES: the client has entered a vhost.
  Conversation(Client& client, ChannelNumber number, const Sinks& sinks);
  ~Conversation() override;

  // Their calls, and the three below, REQUIRE: is_open() and not is_busy(). See Then.
  Publisher& publisher() { return publisher_; }
  const Publisher& publisher() const { return publisher_; }
  Subscriber& subscriber() { return subscriber_; }
  const Subscriber& subscriber() const { return subscriber_; }
  Definer& definer() { return definer_; }

  // From here on publishes and settles wait for commit(), and publishes get no answer of their own.
  Result<void> begin_transactions(const Then<>& then);
  // Errors: 406, not transactional, or a publish was refused.
  Result<void> commit(const Then<>& then);
  Result<void> roll_back();
  bool is_transactional() const { return transactor_.is_selected(); }
  bool is_committing() const { return transactor_.is_committing(); }

  const Transactor& transactor() const { return transactor_; }
  const Bookkeeper& books() const { return books_; }

  bool is_open() const { return order_.is_open(); }
  // A call waits for the cluster.
  bool is_busy() const { return order_.is_busy(); }
  // No call, publish or large body is under way that close() would cut short.
  bool is_done() const;
  // Its close() may bring messages back to their queues.
  bool holds_messages() const;
  // Forgets the call and the publishes that wait.
  void abandon();
  // `output_arrives`: all that was delivered will still reach the program. `done`: its settles are
  // committed, and its auto-delete queues are gone. It may be destroyed before that.
  void close(bool output_arrives, std::function<void()> done);
  // Nothing is going on: gives back the memory that is kept for the next messages.
  void rest();

  // For the client.
  void go_on();
  void on_sent(std::uint64_t octets);
  void on_tick(BootTime now);

 private:
  void on_outcome(const queue::CommandOutcome& decided);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_deliveries(std::vector<queue::Delivery> deliveries) override;
  void on_consumer_cancelled(ConsumerNumber consumer) override;
  void on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) override;
  bool on_reply(std::uint64_t secret, const queue::Content* content) override;
  void on_incarnation_lost() override;

  // Each part knows only those above it.
  Client& client_;
  Bookkeeper books_;
  Order order_;
  Consumers consumers_;
  ReplyInbox replies_;
  Sender sender_;
  Settler settler_;
  Transactor transactor_;
  Deliverer deliverer_;
  Publisher publisher_;
  Subscriber subscriber_;
  Definer definer_;
};

}  // namespace warren::service
