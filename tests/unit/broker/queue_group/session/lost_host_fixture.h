// A QueueSession whose transient queues are on a host that it can lose.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/broker/queue_group/local_group_fixture.h"

namespace warren::queue_group {

// A client of a host, which may be lost then: but for time nothing passes.
class LostHostTest : public LocalGroupTest {
 protected:
  void begin() {
    be_born();
    client = client_of(front, life);
    queue = declare();
  }
  void meet() {
    begin();
    client->connect(now);
    settle(*client, front);
  }
  void lose() {
    client->disconnect(NodeId());
    publish(*client, queue, now);
    wait(*client, 300ms);
  }
  void come_back() {
    client->connect(now);
    settle(*client, front);
  }
  void publish_many(QueueId to, int count) {
    for (int i = 0; i < count; ++i) {
      EXPECT_TRUE(client->writable());
      publish(*client, to, now);
      turn(*client);
    }
  }
  std::size_t confirmed() const {
    return static_cast<std::size_t>(std::ranges::count_if(front.outcomes, [](const auto& one) {
      return one.outcome.code == OutcomeCode::ok || one.outcome.code == OutcomeCode::queue_gone;
    }));
  }
  // The session does not know this limit, like that of a policy which is set after a confirm.
  QueueId declare_limited_later(const std::string& length) {
    return declare({{"x-max-length", "long", length}, {"x-overflow", "longstr", "reject-publish"}});
  }
  QueueId declare_limited(const std::string& length) {
    const QueueId limited = declare_limited_later(length);
    client->rejecting().set_catalog(fixture.snapshot());
    return limited;
  }
  TransactionStep step(TransactionAction action, std::uint64_t number) const {
    const TransactionId id{{NodeId(1), fixture.incarnation()}, number};
    return {.action = action, .id = id, .primary = GroupId(1)};
  }
  // As a coordinator that need not wait for the host does it.
  void prepare(std::uint64_t number, const std::vector<QueueId>& queues, bool is_mqtt = false) {
    std::vector<ClientCommand> commands{TransactionStep()};
    for (const QueueId to : queues) {
      Publish one = naming(to, {}, 0);
      one.origin.tag = 1;
      commands.emplace_back(one);
    }
    TransactionStep last = step(TransactionAction::prepare, number);
    last.items = queues.size();
    last.skips_unreachable = is_mqtt;
    commands.emplace_back(last);
    client->submit_whole(std::move(commands), now);
    turn(*client);
  }
  void commit(std::uint64_t number) {
    client->submit({ClientCommand(step(TransactionAction::commit, number))}, now);
    turn(*client);
  }

  Told front;
  std::unique_ptr<Program> client;
  QueueId queue;
};

}  // namespace warren::queue_group
