#include "broker/queue_group/entry_trimmer.h"

#include <gtest/gtest.h>

#include <map>

#include "broker/queue_group/codec/compression.h"
#include "broker/queue_group/entry_contents.h"

namespace warren::queue_group {
namespace {

constexpr QueueId trimmed_queue{7};
const SessionId trimmed_session{NodeId(1), Incarnation(3)};

queue::Publish trimmed_publish(std::string_view properties, std::string_view body) {
  queue::Publish p;
  p.content.exchange = "amq.topic";
  p.content.routing_key = "key";
  p.content.properties = properties;
  p.content.body = body;
  p.queues.push_back(trimmed_queue);
  p.persistent = true;
  return p;
}

EntryBatch batch_of(std::uint64_t number, std::vector<queue::ClientCommand> commands) {
  EntryBatch batch;
  batch.session = trimmed_session;
  batch.number = BatchNumber(number);
  batch.blob = encode_batch(CatalogIndex(1), commands);
  return batch;
}

// Messages in slots 0 to 5, with other commands between them and much data that trimming removes.
std::shared_ptr<const std::string> entry_of(const std::vector<std::string>& bodies) {
  QueueEntry entry;
  entry.stamp = Stamp(1000);
  entry.creates.push_back({trimmed_queue, "settings"});
  queue::Settle settle;
  settle.queue = QueueId(9);
  for (std::uint64_t i = 1; i < 100; ++i)
    settle.messages.push_back({{EntryIndex(i), Slot(0)}, {Term(1), i}});
  entry.batches.push_back(
      batch_of(1, {trimmed_publish("one", bodies[0]), settle, trimmed_publish("two", bodies[1])}));
  entry.batches.push_back(batch_of(2, {settle}));
  queue::Publish numbered = trimmed_publish("two", bodies[3]);
  numbered.sequence = {"publisher", 17};
  entry.batches.push_back(
      batch_of(3, {trimmed_publish("three", bodies[2]), numbered, trimmed_publish("", bodies[4]),
                   settle, trimmed_publish("five", bodies[5])}));
  return encode_entry(entry);
}

std::vector<std::string> bodies() {
  std::vector<std::string> all;
  for (char c = 'a'; c < 'g'; ++c)
    all.emplace_back(1000, c);
  return all;
}

std::shared_ptr<const EntryContents> trimmed_contents(std::string data) {
  return contents_of({raft::Term(1), raft::Index(1), raft::EntryKind::command,
                      std::make_shared<const std::string>(std::move(data))});
}

TEST(EntryTrimmer, KeptMessagesKeepTheirSlotsAndBytes) {
  const auto data = entry_of(bodies());
  for (unsigned left = 0; left < 64; ++left) {
    std::uint32_t asked = 0;
    const auto trimmed = trim_entry(*data, [&](Slot slot, std::span<const QueueId> queues) {
      EXPECT_EQ(slot.value, asked++);
      EXPECT_EQ(queues.size(), 1u);
      EXPECT_EQ(queues[0], trimmed_queue);
      return ((left >> slot.value) & 1) != 0;
    });
    ASSERT_TRUE(trimmed);
    const auto before = trimmed_contents(*data);
    const auto after = trimmed_contents(*trimmed);
    ASSERT_TRUE(after) << "as the released program reads it";
    ASSERT_EQ(after->messages.size(), 6u);
    EXPECT_FALSE(after->only_parts);
    for (std::size_t slot = 0; slot < 6; ++slot) {
      if (((left >> slot) & 1) == 0) {
        EXPECT_TRUE(after->messages[slot].body.empty());
        continue;
      }
      EXPECT_EQ(after->messages[slot].body, before->messages[slot].body);
      EXPECT_EQ(after->messages[slot].properties, before->messages[slot].properties);
      EXPECT_EQ(after->messages[slot].exchange, "amq.topic");
      EXPECT_EQ(after->messages[slot].routing_key, "key");
    }
    EXPECT_LT(trimmed->size(), 300 + 1010 * static_cast<std::size_t>(std::popcount(left)));
  }
}

TEST(EntryTrimmer, CompressesOnlyWhatWasCompressed) {
  const auto data = entry_of(bodies());
  const WantedSlot wanted = [](Slot slot, auto) { return slot.value == 3; };
  const std::string plain = trim_entry(*data, wanted).value();
  EXPECT_FALSE(raft::is_compressed(plain));
  const std::string compressed = compress(*data).value();
  EXPECT_EQ(decompress(trim_entry(compressed, wanted).value()), plain);
  EXPECT_FALSE(trim_entry(compressed.substr(0, 50), wanted));
}

TEST(EntryTrimmer, CanBeTrimmedAgain) {
  const auto data = entry_of(bodies());
  const auto once = trim_entry(*data, [](Slot slot, auto) { return slot.value != 2; });
  const auto twice = trim_entry(*once, [](Slot slot, auto) { return slot.value == 3; });
  ASSERT_TRUE(twice);
  EXPECT_EQ(trimmed_contents(*twice)->messages[3].body, bodies()[3]);
}

TEST(EntryTrimmer, LeavesPartsOfLargeBodiesAlone) {
  QueueEntry entry;
  queue::Part part;
  part.upload = queue::UploadId(4);
  part.octets.body = "octets";
  entry.batches.push_back(batch_of(1, {part, trimmed_publish("", "body")}));
  EXPECT_FALSE(trim_entry(*encode_entry(entry), [](Slot, auto) { return true; }));
}

TEST(EntryTrimmer, MalformedEntriesAreLeftAlone) {
  const std::string data = *entry_of(bodies());
  for (std::size_t size = 0; size < data.size(); size += 37)
    EXPECT_FALSE(trim_entry(data.substr(0, size), [](Slot, auto) { return true; })) << size;
  for (std::size_t at = 0; at < 400; ++at) {
    std::string damaged = data;
    damaged[at] = static_cast<char>(damaged[at] ^ 0x55);
    (void)trim_entry(damaged, [](Slot, auto) { return true; });
  }
}

TEST(EntryTrimmer, TrimsBatchesWithPartCommandsAndFencingTokens) {
  queue::Publish kept = trimmed_publish("p", "kept");
  kept.fencing_token = queue::FencingToken(5);
  const queue::PartCommand command{{}, queue::PartId{1}, "unused payload", trimmed_queue};
  QueueEntry entry;
  entry.batches.push_back(batch_of(1, {trimmed_publish("p", "unused body"), command, kept}));
  const auto trimmed =
      trim_entry(*encode_entry(entry), [](Slot slot, auto) { return slot.value == 1; });
  ASSERT_TRUE(trimmed);
  EXPECT_FALSE(trimmed->contains("unused"));
  const auto contents = trimmed_contents(*trimmed);
  ASSERT_TRUE(contents);
  EXPECT_EQ(contents->messages.at(1).body, "kept");
}

TEST(EntryTrimmer, OnlyKeptMessagesKeepTheirNativeSlices) {
  queue::Publish kept = trimmed_publish("p", "body"), settled = kept;
  kept.content.native = "kept slice";
  settled.content.native = "unused slice";
  queue::Settle modified;
  modified.annotations = "unused annotations";
  QueueEntry entry;
  // The second message's properties share a string with the kept slice.
  entry.batches.push_back(
      batch_of(1, {settled, trimmed_publish("kept slice", ""), modified, kept}));
  const std::string trimmed =
      trim_entry(*encode_entry(entry), [](Slot slot, std::span<const QueueId>) {
        return slot.value == 2;
      }).value();
  EXPECT_FALSE(trimmed.contains("unused"));
  const auto contents = trimmed_contents(trimmed);
  ASSERT_TRUE(contents);
  EXPECT_EQ(contents->messages.at(2).native, "kept slice");
}

}  // namespace
}  // namespace warren::queue_group
