// What older builds wrote is read by this one: `older/entries_V` holds logs and the snapshots that
// the build whose newest entries were of version V made of them. Taken from the fuzzers' corpus of
// that build ("life" and what came of it); to be added to before a version is left behind.
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>
#include <vector>

#include "broker/catalog_group/catalog_state.h"
#include "broker/queue/state/invariants.h"
#include "broker/queue_group/queue_state.h"
#include "tests/fuzz/pieces.h"

namespace warren::queue_group {
namespace {

class OlderBuilds : public testing::TestWithParam<std::string> {
 protected:
  static std::vector<std::string> read(const std::string& name) {
    std::ifstream file(std::filesystem::path(OLDER_BUILDS) / GetParam() / name, std::ios::binary);
    const std::string octets(std::istreambuf_iterator<char>(file), {});
    EXPECT_FALSE(octets.empty()) << name;
    return fuzz::pieces_of(reinterpret_cast<const std::uint8_t*>(octets.data()), octets.size());
  }
};

TEST_P(OlderBuilds, LeftAQueueGroupsLogAndSnapshotThatSayTheSame) {
  QueueState applied, restored;
  std::uint64_t index = 0;
  for (const std::string& entry : read("queue_log")) {
    ++index;
    QueueApplied effects;
    if (entry.empty())
      applied.apply_no_op(EntryIndex(index), Term(2));
    else
      ASSERT_TRUE(applied.apply(EntryIndex(index), Term(1),
                                std::make_shared<const std::string>(entry), effects))
          << index;
  }
  std::string key = "g";
  for (const std::string& part : read("queue_snapshot")) {
    ASSERT_TRUE(restored.restore(key, part)) << key;
    key = "q";
  }
  EXPECT_EQ(queue::broken_invariant(applied.machine()), "");
  EXPECT_EQ(queue::broken_invariant(restored.machine()), "");
  EXPECT_GT(applied.machine().queues().size(), 0u);
  EXPECT_EQ(restored.digest(), applied.digest());
}

TEST_P(OlderBuilds, LeftACatalogsLogAndSnapshotThatSayTheSame) {
  constexpr std::size_t in_the_snapshot = 18;
  catalog_group::CatalogState applied, restored;
  const std::vector<std::string> log = read("catalog_log");
  ASSERT_GT(log.size(), in_the_snapshot);
  for (std::uint64_t index = 1; index <= log.size(); ++index) {
    catalog_group::CatalogApplied effects;
    ASSERT_TRUE(applied.apply(EntryIndex(index), log[index - 1], effects)) << index;
    if (index != in_the_snapshot) continue;
    const std::vector<std::string> snapshot = read("catalog_snapshot");
    ASSERT_EQ(snapshot.size(), 2u);
    ASSERT_TRUE(restored.restore("g", snapshot[1]));
    EXPECT_EQ(restored.digest(), applied.digest());
  }
}

INSTANTIATE_TEST_SUITE_P(Entries, OlderBuilds, testing::Values("entries_8"));

}  // namespace
}  // namespace warren::queue_group
