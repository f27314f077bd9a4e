// A QueueSession and a QueueLeader over a link in memory, with a log that commits at once.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <any>
#include <deque>
#include <iterator>

#include "broker/base/bytes.h"
#include "broker/queue_group/leader/queue_leader.h"
#include "tests/support/catalog_fixture.h"
#include "tests/unit/broker/queue_group/program.h"

namespace warren::queue_group {

using namespace queue;
using namespace std::chrono_literals;

class Leader : public raft_group::Ports {
 public:
  explicit Leader(std::shared_ptr<const catalog::Snapshot> catalog, const PartTypes& parts = {})
      : state(QueueParts::default_span, parts), catalog_(catalog) {}

  void lead(Term term, BootTime now) {
    if (host) host->end(NodeId(9));
    host.reset();
    state.apply_no_op(EntryIndex(++last), term);
    term_ = term;
    led_at_.reset();
    host = std::make_unique<QueueLeader>(
        LedGroup{GroupId(1), state, *this, config, std::bind_front(&Leader::on_event, this)},
        catalog_, term, Stamp(1000), now);
  }
  void set_catalog(std::shared_ptr<const catalog::Snapshot> catalog,
                   const catalog::Effects& effects) {
    catalog_ = catalog;
    if (host) host->reconciler().on_catalog(catalog, effects);
  }
  // The host's turn, and what it delivers then.
  bool step(BootTime now) {
    bool more = host->turn(now);
    for (CameFrom from : {CameFrom::log, CameFrom::disk}) {
      std::size_t left = turn_bytes;
      more = host->deliver(from, now, left) || more;
    }
    return more;
  }
  void turn(BootTime now) {
    if (!cut_off) led_at_ = now;
    while (step(now) || (!proposed.empty() && !slow_log) || (!reads.empty() && !slow_disk)) {
      QueueApplied applied;
      for (auto& data : slow_log ? decltype(proposed){} : std::exchange(proposed, {})) {
        ASSERT_TRUE(state.apply(EntryIndex(++last), term_, data, applied));
        log.push_back(data);
        for (auto& [index, contents] : applied.contents)
          all[index] = contents;
      }
      host->on_applied(applied, now);
      if (slow_disk) continue;
      for (EntryIndex index : std::exchange(reads, {}))
        host->on_contents(index, all[index]);
    }
  }

  raft::ProposeResult propose(std::shared_ptr<const std::string> entry) override {
    if (refuse) return {raft::ProposeOutcome::full, {}, {}, {}};
    proposed.push_back(std::move(entry));
    return {raft::ProposeOutcome::proposed, raft::Index(last + proposed.size()), {}, {}};
  }
  void send(session::ToClient message) override { to_client.push_back(std::move(message)); }
  void read_entries(std::vector<EntryIndex> entries) override {
    reads.insert(reads.end(), entries.begin(), entries.end());
  }
  std::optional<BootTime> led_at() const override { return led_at_; }
  void on_event(GroupId, Event event) {
    if (const auto* gone = std::get_if<QueueSealed>(&event)) sealed.push_back(gone->queue);
    if (const auto* left = std::get_if<QueueUnused>(&event)) {
      unused.push_back(left->queue);
      if_expired = left->if_expired;
    }
    if (std::holds_alternative<TransactionOverdue>(event)) ++overdue;
    if (auto* work = std::get_if<PartWorkDue>(&event)) part_work = std::move(work->work);
    if (auto* due = std::get_if<LettersDue>(&event))
      std::ranges::move(due->letters, std::back_inserter(letters));
  }

  QueueState state;
  LeaderConfig config;
  std::size_t turn_bytes = 256u << 10;  // what a step delivers
  std::unique_ptr<QueueLeader> host;
  std::deque<session::ToClient> to_client;
  std::vector<std::shared_ptr<const std::string>> proposed, log;
  std::vector<EntryIndex> reads;
  std::map<EntryIndex, std::shared_ptr<const EntryContents>> all;
  std::vector<QueueId> sealed, unused;
  bool if_expired = false;  // of the last unused queue
  std::vector<DeadLetterJob> letters;
  int overdue = 0;
  std::any part_work;  // the last report of a replicated part
  bool refuse = false;
  bool slow_log = false;   // proposed, and not committed
  bool cut_off = false;    // no majority says that it leads
  bool slow_disk = false;  // reads are not answered
  std::uint64_t last = 0;

 private:
  std::shared_ptr<const catalog::Snapshot> catalog_;
  Term term_;
  std::optional<BootTime> led_at_;
};

class Link : public ::testing::Test, public Told {
 protected:
  explicit Link(const PartTypes& parts = {}, const SessionConfig& session = {})
      : leader(fixture.snapshot(), parts),
        client({NodeId(1), fixture.incarnation()}, session, *this) {
    client.set_catalog_index(fixture.index());
    leader.lead(Term(1), now);
    client.connect(now);
    settle();
  }

  // Until nothing moves.
  void settle() {
    for (int i = 0; i < 20; ++i) {
      client.turn(now);
      while (!to_host.empty() && connected) {
        leader.host->on_message(std::move(to_host.front()), now);
        to_host.pop_front();
      }
      leader.turn(now);
      while (!leader.to_client.empty()) {
        if (connected) client.on_message(std::move(leader.to_client.front()), now);
        leader.to_client.pop_front();
      }
    }
  }
  void publish(std::string_view body, std::uint64_t tag = 0, std::uint64_t delay_ms = 0) {
    Publish p;
    p.delay_ms = delay_ms;
    p.origin = {1, tag};
    Bytes octets = Bytes::copy_of(body);
    p.content.owner = octets.owner();
    p.content.body = octets.view();
    p.queues.push_back(q);
    client.submit({ClientCommand(p)}, now);
  }
  ConsumerNumber consume(std::uint32_t prefetch, std::optional<StreamReading> reading = {},
                         std::uint64_t channel = 1, std::string filter = {}) {
    Consumer c;
    c.filter = std::move(filter);
    c.tag = "reader";
    c.reading = std::move(reading);
    c.number = ConsumerNumber(++consumer);
    c.queue = q;
    c.channel = channel;
    c.prefetch = prefetch;
    client.ask(Consume{c}, [this](Result<ConsumerNumber> r) { consumed = r; }, now);
    settle();
    return c.number;
  }
  void ack(const Delivery& d, SettleKind kind = SettleKind::ack) {
    client.submit({ClientCommand(Settle{{1, 1}, d.queue, kind, {d.held}})}, now);
  }
  std::uint64_t unsettled() {
    const QueueRecord* record = leader.state.machine().find(q);
    return record == nullptr ? 0 : record->messages.size();
  }

  BootTime now{1s};
  CatalogFixture fixture;
  QueueId q = fixture.declare("q");
  Leader leader;
  Program client;
  bool connected = true;
  std::uint64_t consumer = 0;
  std::optional<Result<ConsumerNumber>> consumed;
};

}  // namespace warren::queue_group
