#include "broker/service/topology/exclusive_queues.h"

#include "tests/unit/broker/protocols/amqp091/fixture.h"
#include "tests/unit/broker/service/topology/scripted_definitions.h"

namespace warren::amqp091 {
namespace {

class Exclusive : public FrontendTest {
 protected:
  void declare(Client& client, std::uint16_t channel) {
    client.send(channel, amqp::QueueDeclare{0, "mine", false, false, true, false, false, {}});
  }
  bool exists() {
    bool found = false;
    door_.run([&] { found = door_.catalog()->queue("/", "mine") != nullptr; });
    return found;
  }
  bool goes() {
    for (int i = 0; i < 500 && exists(); ++i)
      std::this_thread::sleep_for(Milliseconds(10));
    return !exists();
  }
};

TEST_F(Exclusive, AQueueGoesWithAConnectionThatEndedBeforeItWasMade) {
  Client client(port());
  client.open();
  client.open_channel(2);
  door_.run([&] { door_.stall = true; });
  declare(client, 1);
  client.send_raw(Client::publish_frames(2, {0, "", "k", false, true}, "immediate"));
  EXPECT_EQ(client.expect<amqp::ConnectionClose>(0).reply_code, 540);
  client.send(0, amqp::ConnectionCloseOk{});
  EXPECT_TRUE(client.closed_by_peer());
  EXPECT_FALSE(exists());
  bool was_made = false;
  door_.run([&] {
    door_.unstall();
    was_made = door_.catalog()->queue("/", "mine") != nullptr;
  });
  EXPECT_TRUE(was_made);
  EXPECT_TRUE(goes());
}

TEST_F(Exclusive, AQueueThatWasMadeTooLateGoes) {
  Client client(port());
  client.open();
  door_.run([&] { door_.unanswered = 2; });
  declare(client, 1);
  EXPECT_EQ(client.expect<amqp::ConnectionClose>(0).reply_code, 541);
  EXPECT_TRUE(goes());
  Client next(port());
  next.open();
  declare(next, 1);
  next.expect<amqp::QueueDeclareOk>(1);
}

class DeleteManyQueues : public testing::Test {
 protected:
  static constexpr std::size_t count = 200;

  DeleteManyQueues() {
    std::set<QueueId> queues;
    for (std::size_t i = 0; i < count; ++i)
      queues.insert(definitions
                        .apply(catalog::DeclareQueue{
                            .vhost = "/", .name = std::to_string(i), .durable = true})
                        .queue);
    service::delete_queues(definitions, queues, false, [this](const Result<void>& result) {
      results.push_back(result.has_value());
    });
  }
  std::size_t left() const {
    std::size_t found = 0;
    for (std::size_t i = 0; i < count; ++i)
      if (definitions.catalog()->queue("/", std::to_string(i)) != nullptr) ++found;
    return found;
  }

  service::ScriptedDefinitions definitions;
  std::vector<bool> results;
};

TEST_F(DeleteManyQueues, OnlyALimitedNumberRunAtOnce) {
  EXPECT_EQ(definitions.pending.size(), 64u);
  EXPECT_EQ(left(), count);
  definitions.recover();
  EXPECT_EQ(left(), 0u);
  EXPECT_EQ(results, std::vector{true});
}

TEST_F(DeleteManyQueues, AnErrorStartsTheRestAndIsReportedOnceWithoutWaiting) {
  definitions.fail_next();
  EXPECT_EQ(definitions.pending.size(), count - 1);
  EXPECT_EQ(results, std::vector{false});
  definitions.fail_next();
  definitions.recover();
  EXPECT_EQ(left(), 2u);
  EXPECT_EQ(results, std::vector{false});
}

}  // namespace
}  // namespace warren::amqp091
