// A replica begins to lead, and has to read a consumer's message from its store.
#include "broker/queue_group/queue_replica.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "tests/unit/broker/queue_group/link_fixture.h"

namespace warren::queue_group {
namespace {

class ReplicaRead : public Link {
 protected:
  ReplicaRead() {
    publish("old");
    settle();
    connected = false;  // `leader` only provides the ports from here on
    leader.last = 0;
    apply(raft::EntryKind::no_op, nullptr);
    for (const auto& data : leader.log)
      apply(raft::EntryKind::command, data);
    term = raft::Term(2);
    apply(raft::EntryKind::no_op, nullptr);
    replica.lead(Term(2), Stamp(1000), now);
    client.connect(now);
    consume(1);
    run();
  }

  void apply(raft::EntryKind kind, std::shared_ptr<const std::string> data) {
    EXPECT_TRUE(replica.apply({term, raft::Index(++leader.last), kind, std::move(data)}));
    raft_group::IndexRanges dead;
    replica.on_applied(now, dead);
  }
  void run() {
    for (int i = 0; i < 20; ++i) {
      client.turn(now);
      for (auto& message : std::exchange(to_host, {}))
        replica.on_message(std::move(message), now);
      replica.act(now);
      for (const CameFrom from : {CameFrom::log, CameFrom::disk}) {
        std::size_t left = leader.turn_bytes;
        replica.leader()->deliver(from, now, left);
      }
      for (auto& data : std::exchange(leader.proposed, {}))
        apply(raft::EntryKind::command, std::move(data));
      for (auto& message : std::exchange(leader.to_client, {}))
        client.on_message(std::move(message), now);
    }
  }
  // Null: the entry is absent.
  void answer_read(std::shared_ptr<const std::string> data) {
    const raft::Index index(leader.reads.at(0).value);
    std::optional<raft::Entry> entry;
    if (data) entry = raft::Entry{raft::Term(1), index, raft::EntryKind::command, std::move(data)};
    replica.reader()({{index, entry, {}}})();
    run();
  }
  void expect_delivery_after_repair() {
    EXPECT_TRUE(deliveries.empty());
    answer_read(leader.log.at(leader.reads.at(0).value - 2));
    ASSERT_EQ(deliveries.size(), 1u);
    EXPECT_EQ(deliveries[0].content.body, "old");
  }

  const LeaderSetting setting{.tell = [](GroupId, const Event&) {}, .catalog = fixture.snapshot()};
  QueueReplica replica{GroupId(1), leader, setting};
  raft::Term term{1};
};

TEST_F(ReplicaRead, WaitsForAnAbsentEntry) {
  answer_read(nullptr);
  expect_delivery_after_repair();
}

TEST_F(ReplicaRead, WaitsForAMalformedEntry) {
  answer_read(std::make_shared<const std::string>("malformed"));
  expect_delivery_after_repair();
}

}  // namespace
}  // namespace warren::queue_group
