// Client: one AMQP connection or HTTP API request. It holds the state that its channels share, and
// decides when they resume and when the client must disconnect. Owned by its protocol; lives on the
// reactor of its ReactorContext.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>
#include "broker/service/access/login.h"
#include "broker/service/access/own_bindings.h"
#include "broker/service/audit/actor.h"
#include "broker/service/callback_guard.h"
#include "broker/service/consume/outgoing_parts.h"
#include "broker/service/pending_closes.h"
#include "broker/service/publish/command_batch.h"
#include "broker/service/publish/flow_control.h"
#include "broker/service/publish/publish_pace.h"
#include "broker/service/reactor_context.h"
#include "broker/service/sinks.h"
#include "broker/service/topology/exclusive_queues.h"
#include "broker/service/work_budget.h"

namespace warren::service {

class Channel;
struct DoubtedNumbers;

class Client {
 public:
  enum class Kind : std::uint8_t {
    internal,    // a request of the HTTP API: neither listed nor counted
    connection,  // listed, counted, and closed by operators
    refused      // a connection over the node's limit: the same, but not counted
  };

  // `key` comes from ReactorContext::next_key(). `name` identifies the client in traces. `sink`
  // must outlive the client.
  Client(std::shared_ptr<ReactorContext> context, std::uint64_t key, std::string name,
         ClientSink& sink, Kind kind = Kind::internal);
  ~Client();

  ReactorContext& context() const { return *context_; }
  std::uint64_t key() const { return key_; }
  const std::string& name() const { return name_; }
  Kind kind() const { return kind_; }
  Login& login() { return login_; }
  const Login& login() const { return login_; }
  WorkBudget& work_budget() { return work_budget_; }
  const WorkBudget& work_budget() const { return work_budget_; }
  FlowControl& flow_control() { return flow_control_; }
  const FlowControl& flow_control() const { return flow_control_; }
  PublishPace& pace() { return pace_; }
  // Whom the audit log names: the connection's user and address, unless act_for() was called.
  Actor actor() const;
  void act_for(const Actor& actor) { actor_ = std::make_unique<const Actor>(actor); }

  // Counts the consumers of `queue`, or of all queues if it is unset.
  std::size_t consumers(QueueId queue = {}) const;
  ClientDescription describe(const ListingRequest& request) const;
  const std::vector<Channel*>& channels() const { return channels_; }  // the open ones
  // Adds to the vhost's byte counters. Nothing is counted before the client has entered a vhost.
  void count(metrics::ByteDirection way, std::uint64_t bytes) const;

  // If true, the protocol must stop reading and check again at each ClientSink::on_turn_end(). It
  // must do the same while WorkBudget::may_publish() is false.
  bool awaits_cluster() const { return batch_.awaits_room() || flow_control_.is_full(); }
  // Reports how many of DeliverySink::written_bytes() have left the process.
  void on_sent(std::uint64_t bytes);
  // Cancels the consumers that have lost a permission. Call it after Login::renew(), which then
  // takes effect before the next tick.
  void cancel_unreadable();

  // The client is disconnecting: stop sending large bodies. Its channels may still finish.
  void begin_close();
  // Deletes the client's exclusive queues. `done` runs once they are deleted and all channel closes
  // have completed; ClientSink::on_ended() is called first if any of that failed. REQUIRES: all
  // channels are closed.
  void close(std::function<void()> done);
  // Unregisters the client after close(), which stops its ticks.
  void leave();

  // Used by ReactorContext and the channels.
  CommandBatch& batch() { return batch_; }
  OutgoingParts& parts() { return parts_; }
  std::size_t body_room() const { return sink_.body_room(); }
  ExclusiveQueues& exclusive_queues() { return *exclusive_queues_; }
  // Shared by the SequenceGuards of its channels. Null until the first of them sets it.
  std::shared_ptr<DoubtedNumbers>& doubted_numbers() { return doubted_numbers_; }
  OwnBindings& own_bindings() { return own_bindings_; }
  PendingCloses& closes() { return closes_; }
  void add(Channel& channel) { channels_.push_back(&channel); }
  void remove(Channel& channel) { std::erase(channels_, &channel); }
  // The channels go on once the node has its routing lease.
  void await_routable();
  void on_routable();
  // Tells FlowControl whether the publish may pass despite the alarm.
  void on_publish_in_alarm();
  // Returns ClientSink::may_skip_ticks().
  bool on_tick(BootTime now);
  void end(const Error& why) { sink_.on_ended(why); }
  ClientSink& sink() { return sink_; }

 private:
  template <typename Each>
  void for_each_channel(Each each);
  void end_turn();
  void go_on();
  void release_deliveries();
  bool wants_part() const;
  void fetch_parts();
  void fetch_part();
  void on_part(std::uint64_t number, const Result<std::optional<Bytes>>& bytes);

  const std::shared_ptr<ReactorContext> context_;
  const std::uint64_t key_;
  const std::string name_;
  const Kind kind_;
  ClientSink& sink_;
  Login login_;
  OwnBindings own_bindings_;
  std::unique_ptr<const Actor> actor_;
  WorkBudget work_budget_;
  FlowControl flow_control_;
  PublishPace pace_{*this};
  CommandBatch batch_;
  OutgoingParts parts_;
  const std::shared_ptr<ExclusiveQueues> exclusive_queues_;
  PendingCloses closes_;
  std::shared_ptr<DoubtedNumbers> doubted_numbers_;
  std::vector<Channel*> channels_;  // the open ones
  bool awaits_route_ = false, awaits_fetch_ = false, closing_ = false;
  CallbackGuard guard_;
};

// Call it before sending messages. A node without its routing lease may have missed a revocation,
// so this makes WorkBudget::holds_deliveries() true.
void hold_without_lease(Client& client);

}  // namespace warren::service
