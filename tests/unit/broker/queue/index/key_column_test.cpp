#include "broker/queue/index/key_column.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

#include "broker/queue/index/message_list.h"

namespace warren::queue {
namespace {

MessageId id_in_column(std::uint64_t ordinal) {
  return {EntryIndex(ordinal + 1), Slot(0)};
}

void append_with_key(MessageList& list, std::uint64_t ordinal, OrderKey key) {
  list.append({Ordinal(ordinal), id_in_column(ordinal), 10, 0, {}});
  if (key) list.set_key(Ordinal(ordinal), key);
}

std::string encoded_with_keys(const MessageList& list, Ordinal from = {},
                              std::uint64_t limit = UINT64_MAX) {
  ByteWriter out;
  list.encode(out, from, limit);
  return out.take();
}

TEST(KeyColumn, KeysSurviveRemovalsAndEncodingInSegments) {
  std::mt19937_64 random(1);
  MessageList list;
  std::map<std::uint64_t, OrderKey> model;
  for (std::uint64_t ordinal = 0; ordinal < 3000; ++ordinal) {
    model[ordinal] = OrderKey(random() % 4 == 0 ? 0 : random());
    append_with_key(list, ordinal, model[ordinal]);
    if (random() % 10 == 0) continue;
    const auto removed = model.lower_bound(random() % (ordinal + 1));
    ASSERT_TRUE(list.erase(id_in_column(removed->first)));
    model.erase(removed);
  }
  MessageList copy;
  for (Ordinal start; start.value < 3000; start = start.next(128)) {
    if (list.count(start, 128) == 0) continue;
    const std::string segment = encoded_with_keys(list, start, list.count(start, 128));
    ByteReader in(segment);
    ASSERT_TRUE(copy.decode(in));
  }
  ASSERT_EQ(copy.size(), model.size());
  for (const auto& [ordinal, key] : model) {
    EXPECT_EQ(list.key_of(Ordinal(ordinal)), key);
    EXPECT_EQ(copy.key_of(Ordinal(ordinal)), key);
  }
  EXPECT_EQ(encoded_with_keys(copy), encoded_with_keys(list));
}

TEST(KeyColumn, MessagesWithoutKeysAreEncodedAsInAPlainQueue) {
  MessageList keyed, plain;
  append_with_key(keyed, 0, OrderKey(7));
  append_with_key(keyed, 1, {});
  append_with_key(plain, 1, {});
  keyed.erase(id_in_column(0));
  EXPECT_EQ(encoded_with_keys(keyed), encoded_with_keys(plain));
}

TEST(KeyColumn, AKeyTakesAboutNineBytesAndIsFreedWithItsMessage) {
  constexpr std::uint64_t count = 64'000;
  MessageList list;
  for (std::uint64_t ordinal = 0; ordinal < count; ++ordinal)
    append_with_key(list, ordinal, OrderKey(ordinal + 1));
  EXPECT_LT(list.memory_octets(), 12 * count);
  for (std::uint64_t ordinal = 0; ordinal < count; ++ordinal)
    if (ordinal % 64 != 0) list.erase(id_in_column(ordinal));
  EXPECT_LT(list.memory_octets(), 4 * count);
}

}  // namespace
}  // namespace warren::queue
