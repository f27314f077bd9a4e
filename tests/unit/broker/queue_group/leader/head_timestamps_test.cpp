#include "broker/queue_group/leader/head_timestamps.h"

#include <gtest/gtest.h>

#include <deque>
#include <string>
#include <vector>

#include "broker/amqp_codec/properties.h"

namespace warren::queue_group {
namespace {

class HeadTimestampsTest : public testing::Test, public raft_group::Ports {
 protected:
  raft::ProposeResult propose(std::shared_ptr<const std::string>) override { return {}; }
  void send(session::ToClient) override {}
  void read_entries(std::vector<EntryIndex> entries) override {
    requested.insert(requested.end(), entries.begin(), entries.end());
  }
  std::optional<BootTime> led_at() const override { return std::nullopt; }

  static queue::Message message_in(std::uint64_t entry, std::uint32_t property_bytes = 10) {
    return {{}, {EntryIndex(entry), Slot(0)}, 1, property_bytes};
  }
  void turn() {
    heads.turn();
    contents.read();
  }
  void complete_read(std::uint64_t entry, std::optional<std::uint64_t> timestamp) {
    amqp::BasicProperties properties;
    if (timestamp) properties.timestamp = amqp::Timestamp{*timestamp};
    auto read = std::make_shared<EntryContents>();
    read->messages.push_back({.properties = stored.emplace_back(encode_properties(properties))});
    contents.on_read(EntryIndex(entry), read);
    turn();
  }

  static constexpr QueueId queue_id{7};
  QueueState state;
  LedGroup group{GroupId(1), state, *this};
  Contents contents{group};
  HeadTimestamps heads{contents};
  std::vector<EntryIndex> requested;
  std::deque<std::string> stored;
};

TEST_F(HeadTimestampsTest, TheLowerOfBothHeadsIsKnownOnceBothAreRead) {
  const queue::HeadMessages both{message_in(1), message_in(2)};
  EXPECT_TRUE(heads.read(queue_id, both).is_pending);
  turn();
  complete_read(1, 500);
  EXPECT_EQ(heads.read(queue_id, both).seconds, std::nullopt);
  complete_read(2, 400);
  EXPECT_EQ(heads.read(queue_id, both).seconds, 400u);
  EXPECT_EQ(heads.read(queue_id, {std::nullopt, message_in(1)}).seconds, 500u);
  EXPECT_EQ(requested.size(), 2u);
  EXPECT_EQ(heads.pending(), 0u);
}

TEST_F(HeadTimestampsTest, ANewHeadNeverShowsTheTimestampOfTheOldOne) {
  heads.read(queue_id, {message_in(1)});
  turn();
  EXPECT_TRUE(heads.read(queue_id, {message_in(2)}).is_pending);
  complete_read(1, 500);
  EXPECT_EQ(heads.read(queue_id, {message_in(2)}).seconds, std::nullopt);
  complete_read(2, std::nullopt);
  const HeadTimestamp none = heads.read(queue_id, {message_in(2)});
  EXPECT_FALSE(none.is_pending || none.seconds);
}

TEST_F(HeadTimestampsTest, ManyQueuesAreReadTwoAtATime) {
  for (std::uint64_t id = 1; id <= 100; ++id)
    heads.read(QueueId(id), {message_in(id)});
  turn();
  EXPECT_EQ(requested.size(), 2u);
  complete_read(1, 500);
  EXPECT_EQ(requested.size(), 3u);
}

TEST_F(HeadTimestampsTest, PropertiesThatAreTooShortAreNotRead) {
  EXPECT_FALSE(heads.read(queue_id, {message_in(1, 9)}).is_pending);
  turn();
  EXPECT_TRUE(requested.empty());
}

TEST_F(HeadTimestampsTest, ADamagedEntryIsUnknownUntilItIsRepaired) {
  heads.read(queue_id, {message_in(1)});
  turn();
  contents.on_unreadable(EntryIndex(1));
  turn();
  const HeadTimestamp unknown = heads.read(queue_id, {message_in(1)});
  EXPECT_FALSE(unknown.is_pending || unknown.seconds);
  complete_read(1, 500);
  EXPECT_EQ(heads.read(queue_id, {message_in(1)}).seconds, 500u);
}

}  // namespace
}  // namespace warren::queue_group
