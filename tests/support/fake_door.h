// FakeDoor: Groups and Definitions over the real catalog and the simplest queues: no log or
// failover. Answers come in later turns of its reactor, as the cluster's would. Any thread may call
// run().
#pragma once

#include <algorithm>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "broker/runtime/reactor.h"
#include "broker/service/backend/definitions.h"
#include "broker/service/backend/groups.h"
#include "broker/service/backend/reply_sender.h"
#include "tests/support/fake_catalog.h"
#include "tests/support/fake_queues.h"

namespace warren::tests {

class FakeDoor final : public service::Groups,
                       public service::Definitions,
                       public FakeQueues,
                       public FakeCatalog {
 public:
  explicit FakeDoor(runtime::Reactor& reactor) : FakeQueues(reactor) {}

  // What a test may turn, on the reactor (see run()).
  bool routable = true, writable_now = true;
  Result<void> close_result;
  std::uint64_t counts_of_going_queues = 0;  // so many requests for counts fail with 404
  std::vector<std::uint64_t> submit_sizes;
  std::vector<std::pair<GroupId, std::uint64_t>> whole;  // what was to stay together: how many
  service::CommitResult commit_result;                   // the commands are applied if it committed
  std::vector<service::CommitOptions> commits;
  // Any thread but the reactor: runs `act` there and waits.
  void run(std::function<void()> act) {
    std::promise<void> done;
    reactor_.post([&] {
      act();
      done.set_value();
    });
    done.get_future().wait();
  }
  void set_routable(bool value) {
    routable = value;
    if (value)
      for (auto& resume : std::exchange(routable_waiters_, {}))
        resume();
  }
  std::size_t route_waiters() const { return routable_waiters_.size(); }
  void set_writable(bool value) {
    writable_now = value;
    if (value)
      for (auto& resume : std::exchange(writable_waiters_, {}))
        resume();
  }
  std::size_t ready(std::string_view name) { return of(name).ready.size(); }
  std::size_t held(std::string_view name) { return of(name).held.size(); }
  std::size_t consumers(std::string_view name) { return of(name).consumers.size(); }
  std::size_t open_channels() const { return sinks_.size(); }
  void refuse_holdings(std::string_view name) {
    for (auto& [id, held] : of(name).held) {
      const queue::Held one{id, held.checkout};
      sinks_.at(held.channel)->on_holdings_refused(snapshot_->queue("/", name)->id, {&one, 1});
    }
  }

  NodeId self() const override { return NodeId{1}; }
  const std::shared_ptr<const catalog::Snapshot>& catalog() const override { return snapshot_; }
  bool may_route() const override { return routable; }
  void when_routable(std::function<void()> resume) override {
    routable_waiters_.push_back(std::move(resume));
  }
  std::uint64_t open(service::GroupSink* sink) override {
    sinks_[++last_channel_] = sink;
    return last_channel_;
  }
  void close(std::uint64_t channel, Done<void> done) override {
    sinks_.erase(channel);
    drop_uploads(channel);
    for (auto& [id, queue] : queues_) {
      release(queue, channel);
      dispatch(id);
    }
    later([this, done] { done(close_result); });
  }
  void submit(GroupId, std::vector<queue::ClientCommand> commands) override {
    submit_sizes.push_back(commands.size());
    std::vector<queue::CommandOutcome> outcomes;
    for (queue::ClientCommand& command : commands) {
      const queue::CommandOutcome outcome =
          std::visit([this](auto& c) { return decide(c); }, command);
      if (outcome.origin.tag != 0 || !std::holds_alternative<queue::Settle>(command))
        outcomes.push_back(outcome);
    }
    if (hold_outcomes)
      held_outcomes_.insert(held_outcomes_.end(), outcomes.begin(), outcomes.end());
    else
      reactor_.post([this, outcomes] { send_outcomes(outcomes); });
  }
  void submit_whole(GroupId group, std::vector<queue::ClientCommand> commands) override {
    whole.push_back({group, commands.size()});
    submit(group, std::move(commands));
  }
  void commit(service::GroupCommands commands, service::OnCommit done,
              const service::CommitOptions& options) override {
    commits.push_back(options);
    if (commit_result.state == service::CommitState::committed)
      for (auto& [group, list] : commands)
        submit_whole(group, std::move(list));
    later([done = std::move(done), result = commit_result] { done(result); });
  }
  bool writable(GroupId) const override { return writable_now; }
  void when_writable(GroupId, std::function<void()> resume) override {
    writable_waiters_.push_back(std::move(resume));
  }
  void consume(GroupId, queue::Consumer consumer,
               std::function<void(Result<ConsumerNumber>)> done) {
    later([this, consumer, done]() mutable {
      auto found = queues_.find(consumer.queue);
      if (found == queues_.end()) return done(fail(ReplyCode::not_found, "gone"));
      auto& members = found->second.consumers;
      if (!members.empty() && (consumer.exclusive || members[0].consumer.exclusive))
        return done(fail(ReplyCode::access_refused, "exclusive"));
      join(members, consumer, ConsumerNumber{++last_consumer_});
      done(consumer.number);
      dispatch(consumer.queue);
    });
  }
  void cancel(GroupId, ConsumerNumber number, std::function<void()> done) {
    later([this, number, done] {
      leave(number);
      done();
    });
  }
  void when_all_decided(GroupId, std::function<void()> done) override { later(std::move(done)); }
  void taken(GroupId, ConsumerNumber, std::uint64_t count) { taken_messages += count; }
  // As in a session, it does not overtake an earlier give_back(), whose pause it ends.
  void set_prefetch(GroupId, ConsumerNumber number, std::uint32_t prefetch) {
    later([this, number, prefetch] { change_prefetch(number, prefetch); });
  }
  void give_back(GroupId, queue::Unseen unseen, std::function<void()> done) {
    given_back += unseen.held.size();
    later([this, unseen, done] {
      take_back(queues_[unseen.queue], unseen), done(), dispatch(unseen.queue);
    });
  }
  void acknowledge(GroupId, ConsumerNumber number, std::vector<Ordinal> offsets, bool) {
    finish_reading(number, offsets);
  }
  void get(GroupId, queue::GetRequest request, std::function<void(Result<queue::GetReply>)> done) {
    later([this, request, done] {
      Queue& queue = queues_[request.queue];
      queue::GetReply reply;
      reply.origin = request.origin;
      if (!queue.ready.empty())
        reply.delivery = hand_out(request.queue, queue, request.origin.channel, {});
      reply.ready_left = queue.ready.size();
      done(reply);
    });
  }
  void counts(GroupId, QueueId id, std::function<void(Result<queue::QueueCounts>)> done) {
    if (counts_of_going_queues > 0 && counts_of_going_queues-- > 0)
      return later([done] { done(fail(ReplyCode::not_found, "it is being deleted")); });
    later([this, id, done] { done(counts_of(id, queues_[id])); });
  }
  void browse(GroupId, QueueId id, Ordinal from,
              std::function<void(Result<queue::BrowsedPage>)> done) {
    later([this, id, from, done] { done(browsed(id, from)); });
  }
  void fetch(GroupId, MessageId part, std::function<void(Result<std::optional<Bytes>>)> done) {
    later([this, part, done] { done(octets_of(part)); });
  }
  void reply(peers::DirectReply reply, std::function<void(bool taken)> done) override {
    replies_.send(std::move(reply), std::move(done));
  }
  void define(catalog::Command command,
              std::function<void(Result<catalog::Outcome>)> done) override {
    if (unanswered > 0 && unanswered-- > 0) {
      reactor_.post([done] { done(fail(ReplyCode::internal_error, "no leader")); });
      done = [](const Result<catalog::Outcome>&) {};
    }
    later([this, command, done] {
      const catalog::Outcome outcome = apply(command);
      if (outcome.queue) queues_[outcome.queue];
      if (outcome.created) queues_[QueueId{outcome.index.value}];  // of a history
      if (const auto* declare = std::get_if<catalog::DeclareSuperStream>(&command);
          declare != nullptr && outcome.created)
        for (const catalog::SuperStreamPartition& partition : declare->partitions)
          of(partition.name);
      done(outcome);
    });
  }
  void delete_queue(QueueId id, bool if_unused, bool if_empty,
                    std::function<void(Result<std::uint64_t>)> done) override {
    later([this, id, if_unused, if_empty, done] {
      auto found = queues_.find(id);
      if (found == queues_.end()) return done(fail(ReplyCode::not_found, "gone"));
      Queue& queue = found->second;
      if (if_unused && !queue.consumers.empty())
        return done(fail(ReplyCode::precondition_failed, "in use"));
      if (if_empty && !queue.ready.empty())
        return done(fail(ReplyCode::precondition_failed, "not empty"));
      const std::uint64_t ready = queue.ready.size();
      const std::vector<Member> members = std::move(queue.consumers);
      queues_.erase(found);
      apply(catalog::DeleteQueue{id});
      for (const Member& member : members)
        if (auto sink = sinks_.find(member.consumer.channel); sink != sinks_.end())
          sink->second->on_consumer_cancelled(member.consumer.number);
      done(ready);
    });
  }
  void grant(GroupId group, queue_group::Credit credit) override {
    using namespace queue_group;
    if (auto* c = std::get_if<Taken>(&credit)) taken(group, c->consumer, c->messages);
    if (auto* c = std::get_if<Prefetch>(&credit)) set_prefetch(group, c->consumer, c->prefetch);
    if (auto* c = std::get_if<Acknowledge>(&credit))
      acknowledge(group, c->consumer, std::move(c->offsets), c->read);
  }

 private:
  void ask_any(GroupId group, queue_group::AnyQuery question,
               Done<queue_group::Answer> done) override {
    using namespace queue_group;
    const auto heard = [done] { done(Heard{}); };
    if (auto* q = std::get_if<Consume>(&question)) consume(group, std::move(q->consumer), done);
    if (auto* q = std::get_if<Cancel>(&question)) cancel(group, q->consumer, heard);
    if (auto* q = std::get_if<GiveBack>(&question)) give_back(group, std::move(q->unseen), heard);
    if (auto* q = std::get_if<Get>(&question)) get(group, q->request, done);
    if (auto* q = std::get_if<Count>(&question)) counts(group, q->queue, done);
    if (auto* q = std::get_if<Browse>(&question)) browse(group, q->queue, q->from, done);
    if (auto* q = std::get_if<FetchPart>(&question)) fetch(group, q->part, done);
  }
  void carry(std::vector<peers::DirectReply> replies, peers::RepliesTaken taken) {
    later([this, replies = std::move(replies), taken = std::move(taken)] {
      std::vector<peers::ReplyStatus> statuses;
      for (const peers::DirectReply& reply : replies) {
        const auto sink = sinks_.find(reply.to.channel);
        statuses.push_back(sink == sinks_.end()
                               ? peers::ReplyStatus::refused
                               : sink->second->on_reply(reply.to.secret,
                                                        reply.content ? &*reply.content : nullptr));
      }
      taken(std::move(statuses));
    });
  }
  Queue& of(std::string_view name) { return queues_[snapshot_->queue("/", name)->id]; }
  std::vector<std::function<void()>> routable_waiters_, writable_waiters_;
  std::uint64_t last_channel_ = 0, last_consumer_ = 0;
  service::ReplySender replies_{reactor_, [this](NodeId, auto replies, auto taken) {
                                  carry(std::move(replies), std::move(taken));
                                }};
};

}  // namespace warren::tests
