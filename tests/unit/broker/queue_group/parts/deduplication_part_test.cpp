#include "broker/queue_group/parts/deduplication_part.h"

#include <gtest/gtest.h>

#include "broker/queue_group/parts/group_listing.h"
#include "tests/unit/broker/queue_group/snapshotted_group.h"

namespace warren::queue_group {
namespace {

class DeduplicationBackup : public testing::Test {
 protected:
  static constexpr QueueId saved_id{5}, restored_id{9};

  DeduplicationBackup() {
    queue::Settings settings;
    settings.duplicates = {100'000, 60'000};
    source.apply({});
    source.create(saved_id, settings);
    target.create(restored_id, settings);
    // The target's time is far ahead of the source's.
    for (int entry = 0; entry < 7000; ++entry)
      target.apply({});
  }

  static queue::Publish message(QueueId id, std::uint64_t key, std::string_view publisher = "") {
    queue::Publish publish;
    publish.queues.push_back(id);
    if (publisher.empty())
      publish.duplicate = {1, key * 0x9e3779b97f4a7c15};
    else
      publish.sequence = {publisher, key};
    return publish;
  }
  // Returns the number of pages.
  int restore(std::uint64_t elapsed_ms) {
    constexpr std::int64_t wall_ahead_ms = 1'000'000;
    const std::uint64_t wall_ms = source.state->stamp().value + wall_ahead_ms + elapsed_ms;
    queue::BackupRead read{queue::BackupRead::What::state};
    int pages = 0;
    do {
      const queue::IndexPage page = list_group(*source.state, read, wall_ahead_ms, 1);
      for (ByteReader in(page.records); !in.at_end();)
        target.send(
            {restore_to_queue(queue::SavedState::decode(in).value(), restored_id, wall_ms)});
      read.cursor = page.cursor;
    } while (++pages < 100 && !read.cursor.empty());
    target.snapshot();
    EXPECT_TRUE(target.restart());
    EXPECT_EQ(target.state->digest(), target.reference.digest());
    return pages;
  }
  const queue::QueueRecord& restored() const { return *target.state->machine().find(restored_id); }
  bool accepts(const queue::Publish& publish) {
    const std::uint64_t before = restored().messages.size();
    target.send({publish});
    return restored().messages.size() > before;
  }

  SnapshottedGroup source{4096, 1, {DeduplicationPart::type()}};
  SnapshottedGroup target{4096, 1, {DeduplicationPart::type()}};
};

TEST_F(DeduplicationBackup, AllKeysAreRestoredFromSeveralPagesAndOnlyOnce) {
  for (std::uint64_t key = 0; key < 40'000;) {
    std::vector<queue::ClientCommand> batch;
    while (batch.size() < 1000)
      batch.emplace_back(message(saved_id, ++key));
    source.send(batch);
  }
  EXPECT_GT(restore(0), 1);
  restore(0);
  EXPECT_EQ(restored().duplicates->size(), 40'000u);
  EXPECT_FALSE(accepts(message(restored_id, 40'000)));
  EXPECT_TRUE(accepts(message(restored_id, 40'001)));
}

TEST_F(DeduplicationBackup, AKeyExpiresAtItsOriginalTime) {
  source.send({message(saved_id, 1)});
  restore(60'000);
  EXPECT_EQ(restored().duplicates->size(), 0u);
  restore(59'985);
  EXPECT_FALSE(accepts(message(restored_id, 1)));
  EXPECT_TRUE(accepts(message(restored_id, 1))) << "each entry is 10 ms later";
}

TEST_F(DeduplicationBackup, APublisherThatTheTargetKnowsKeepsItsOwnNumber) {
  source.send({message(saved_id, 7, "saved"), message(saved_id, 7, "both")});
  target.send({message(restored_id, 2, "both")});
  restore(1000);
  EXPECT_FALSE(accepts(message(restored_id, 7, "saved")));
  EXPECT_TRUE(accepts(message(restored_id, 8, "saved")));
  EXPECT_TRUE(accepts(message(restored_id, 3, "both")));
}

TEST_F(DeduplicationBackup, AMalformedSliceChangesNothing) {
  for (const std::string_view bytes : {"", "\x01\x05", "\x02\x01", "\x03\x01"})
    target.send({queue::restore_to_queue({.part = DeduplicationPart::type().id, .bytes = bytes},
                                         restored_id, 0)});
  EXPECT_TRUE(!restored().publishers && !restored().prepared && restored().duplicates->size() == 0);
}

}  // namespace
}  // namespace warren::queue_group
