#include "broker/service/backend/group_key.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

namespace warren::service {
namespace {

class KeyRecorder final : public Groups {
 public:
  explicit KeyRecorder(std::vector<std::uint64_t>& closed) : closed_(closed) {}

  std::uint64_t open(GroupSink*) override { return ++last_; }
  void close(std::uint64_t key, Done<void>) override { closed_.push_back(key); }
  void submit(GroupId, std::vector<queue::ClientCommand>) override {}
  void submit_whole(GroupId, std::vector<queue::ClientCommand>) override {}
  void commit(GroupCommands, OnCommit, const CommitOptions&) override {}
  bool writable(GroupId) const override { return true; }
  void when_writable(GroupId, std::function<void()>) override {}
  void when_all_decided(GroupId, std::function<void()>) override {}
  void grant(GroupId, queue_group::Credit) override {}
  void reply(peers::DirectReply, std::function<void(bool)>) override {}
  void ask_any(GroupId, queue_group::AnyQuery, Done<queue_group::Answer>) override {}

 private:
  std::vector<std::uint64_t>& closed_;
  std::uint64_t last_ = 0;
};

TEST(GroupKey, IsClosedOnceByItsLastOwner) {
  std::vector<std::uint64_t> closed;
  KeyRecorder groups(closed);
  {
    GroupKey first(groups, nullptr);
    GroupKey second(groups, nullptr);
    const GroupKey third(groups, nullptr);
    second = std::move(first);
    EXPECT_EQ(closed, std::vector<std::uint64_t>{2});
    second.close();
    EXPECT_EQ(second.value(), 1u);
  }
  EXPECT_EQ(closed, (std::vector<std::uint64_t>{2, 1, 3}));
}

TEST(GroupKey, CallsNothingAfterTheStop) {
  std::vector<std::uint64_t> closed;
  auto groups = std::make_unique<KeyRecorder>(closed);
  GroupKey after_stop(*groups, nullptr);
  groups->end_keys();
  after_stop.close();

  groups = std::make_unique<KeyRecorder>(closed);
  GroupKey after_destruction(*groups, nullptr);
  groups.reset();
  after_destruction.close();
  EXPECT_TRUE(closed.empty());
}

}  // namespace
}  // namespace warren::service
