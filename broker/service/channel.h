// Channel: one ordered sequence of a client's work: an AMQP channel or an HTTP API request. It
// connects its components, forwards the groups' notifications to them, and closes them in the right
// order. Owned by its protocol; lives on its client's reactor.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>
#include "broker/service/backend/group_key.h"
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/consume/subscriber.h"
#include "broker/service/publish/publisher.h"
#include "broker/service/sinks.h"
#include "broker/service/topology/topology.h"
#include "broker/service/transactions/named_transaction.h"

namespace warren::service {

class Channel final : private GroupSink {
 public:
  struct Sinks {
    ChannelSink& channel;
    PublishSink& publishes;
    DeliverySink& deliveries;
  };
  // `number` is unique within the client. The client and the sinks must live until close().
  // REQUIRES: the client has entered a vhost.
  Channel(Client& client, ChannelNumber number, const Sinks& sinks);
  ~Channel() override;

  // Calls on these components, and the three transaction calls below, REQUIRE: is_open() and not
  // is_busy(). See Then.
  Publisher& publisher() { return publisher_; }
  const Publisher& publisher() const { return publisher_; }
  Subscriber& subscriber() { return subscriber_; }
  const Subscriber& subscriber() const { return subscriber_; }
  Topology& topology() { return topology_; }
  Sender& sender() { return sender_; }

  // From now on, publishes and settles wait for commit(), and publishes are not confirmed
  // individually.
  Result<void> begin_transactions(const Then<>& then);
  // Errors: 406, not transactional, a publish was refused, or the transaction was rolled back; 541,
  // its result is not known. The channel must be closed after any of them.
  Result<void> commit(const Then<>& then);
  Result<void> roll_back();
  bool is_transactional() const { return transactor_.is_selected(); }
  bool is_committing() const { return transactor_.is_committing(); }
  // Adds a delivery's outcome to a transaction that may span channels. It may be called while the
  // channel is busy. REQUIRES: is_open(), and no shared prefetch.
  void settle_in(NamedTransaction& transaction, EnlistedSettle settle) {
    transaction.keep(sequencer_, ack_tracker_, std::move(settle));
  }

  const Transactor& transactor() const { return transactor_; }
  const ChannelStats& stats() const { return stats_; }
  // The memory of its uncommitted publishes and its waiting deliveries.
  std::size_t held_bytes() const { return transactor_.held_bytes() + deliverer_.held_bytes(); }

  bool is_open() const { return sequencer_.is_open(); }
  // True while a call waits for the cluster, or a call or publish waits for the user's authorizer.
  bool is_busy() const { return sequencer_.is_busy() || publisher_.is_paused(); }
  // True if close() would not interrupt any call, publish or large body.
  bool is_done() const;
  // True if close() may requeue messages.
  bool holds_messages() const;
  // True if the client has yet to send something that frees memory: acks, a commit or the rest of a
  // body.
  bool has_unfinished_work() const;
  // Drops the waiting call and the waiting publishes.
  void abandon();
  // `output_arrives`: everything delivered so far will still reach the client. `done` runs once the
  // settles are committed and the auto-delete queues are deleted. If the cluster does not confirm
  // that in time, ClientSink::on_ended() is called first, with 541. The channel may be destroyed
  // before either call.
  void close(bool output_arrives, std::function<void()> done);
  // Releases the buffers kept for further messages. Called when the channel is idle.
  void rest();

  // Called by Client.
  void go_on();
  void on_sent(std::uint64_t bytes);
  void on_tick(BootTime now);

 private:
  void on_outcome(const queue::CommandOutcome& decided);
  void on_outcomes(std::span<const queue::CommandOutcome> outcomes) override;
  void on_deliveries(std::vector<queue::Delivery> deliveries) override;
  void on_consumer_cancelled(ConsumerNumber consumer) override;
  void on_holdings_refused(QueueId queue, std::span<const queue::Held> refused) override;
  peers::ReplyStatus on_reply(std::uint64_t secret, const queue::Content* content) override;
  void on_incarnation_lost() override;

  // Each component depends only on those declared above it.
  Client& client_;
  ChannelStats stats_;
  GroupKey key_;
  CallSequencer sequencer_;
  Consumers consumers_;
  ReplyInbox replies_;
  Sender sender_;
  AckTracker ack_tracker_;
  Transactor transactor_;
  Deliverer deliverer_;
  Publisher publisher_;
  Subscriber subscriber_;
  Topology topology_;
};

}  // namespace warren::service
