// Real streams to receivers in this process, one of which hangs.
#include "broker/peers/grpc/snapshot_sender.h"

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <mutex>
#include <set>
#include <utility>

#include "broker/peers/grpc/credentials.h"
#include "proto/raft.grpc.pb.h"
#include "storage/integrity/damage_reports.h"
#include "storage/snapshot_store.h"
#include "tests/support/no_new_threads.h"
#include "tests/unit/storage/fixture.h"

namespace warren::peers {
namespace {

using namespace std::chrono_literals;
using storage::group_one;
using storage::self_member;

class Follower final : public proto::Raft::Service {
 public:
  explicit Follower(bool hangs) : hangs_(hangs) {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
  }
  ~Follower() override {
    let_go_.set_value();
    server_->Shutdown(std::chrono::system_clock::now());
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }

  std::vector<std::uint64_t> entries;  // received
  std::string order;                   // e for a part with entries, s for the first with state
  std::uint64_t through = 0;
  std::vector<std::uint64_t> settled;
  int unpaced = 0;  // parts

 private:
  grpc::Status InstallSnapshot(grpc::ServerContext*, grpc::ServerReader<proto::SnapshotPart>* parts,
                               proto::SnapshotResult* result) override {
    if (hangs_) let_go_.get_future().wait();
    proto::SnapshotPart part;
    bool has_last = false;
    while (parts->Read(&part)) {
      has_last = part.last();
      unpaced += part.unpaced() ? 1 : 0;
      for (const proto::RaftEntry& entry : part.live_entries())
        entries.push_back(entry.index());
      if (!part.live_entries().empty()) order += 'e';
      if (!part.chunks().empty() && !order.contains('s')) order += 's';
      settled.insert(settled.end(), part.settled().begin(), part.settled().end());
      through = std::max(through, part.through());
    }
    result->set_installed(has_last);
    return grpc::Status::OK;
  }

  const bool hangs_;
  int port_ = 0;
  std::promise<void> let_go_;
  std::unique_ptr<grpc::Server> server_;
};

// It lists one entry at a time.
struct Source final : SnapshotSource {
  std::optional<Start> start() override { return follower; }
  Window list(raft::Index after, raft::Index) override {
    if (on_list) std::exchange(on_list, nullptr)();
    return {storage::intersection_of(listed, {{after.next(), after.next()}}), after.next()};
  }
  storage::IndexRuns required(const storage::IndexRuns& absent) override {
    return storage::intersection_of(absent, named);
  }
  void provide(raft::Index index) override { provided = index; }
  void keep_log() override { keeps_log = true; }

  std::optional<Start> follower = Start{raft::Index(), 7};
  storage::IndexRuns named{{raft::Index(1), storage::highest_index}}, listed = named;
  std::function<void()> on_list;
  raft::Index provided;
  bool keeps_log = false;
};

class SnapshotSenderTest : public ::testing::Test {
 protected:
  SnapshotSenderTest() {
    store.log->create(group_one, self_member);
    store.write({storage::append_write(1, 1, 3)});
    store.wait_written();
    write_snapshot(2);
    addresses = {{NodeId(2), hung.address()}, {NodeId(3), good.address()}};
  }
  void write_snapshot(std::uint64_t index) {
    storage::SnapshotWriter writer(*store.database, *store.committer, store.mailbox.post(),
                                   group_one);
    for (char key = 'a'; key <= 'z'; ++key)  // more than a stream buffers
      writer.put({&key, 1}, std::string(300'000, key));
    bool done = false;
    writer.commit({raft::Index(index), raft::Term(1), {{self_member}, {}}}, [&] { done = true; });
    store.mailbox.pump_until([&] { return done; });
  }
  // Whether it was installed.
  std::future<bool> send(SnapshotSender& streams, std::uint32_t node) {
    auto told = std::make_shared<std::promise<bool>>();
    streams.send({.group = GroupId(1),
                  .term = raft::Term(1),
                  .to = {node, node, 1},
                  .sent = [told](raft::Index, bool ok) { told->set_value(ok); },
                  .with_source =
                      [this](const auto& use) {
                        const std::lock_guard lock(source_mutex);
                        use(&source);
                      }});
    return told->get_future();
  }
  bool installs() {
    SnapshotSender streams(*store.database, *store.pool, way, [] { return false; });
    return send(streams, 3).get();
  }

  void delete_first_entry() {
    store.log->compact(group_one, raft::Index(3));
    store.log->delete_entries(group_one, {{raft::Index(1), raft::Index(1)}});
    store.committer->flush();
  }

  std::mutex source_mutex;
  Source source;
  storage::TempDir dir;
  storage::TestStore store{dir.path()};
  Follower hung{true};
  Follower good{false};
  std::map<NodeId, std::string> addresses;
  std::function<Calls::Way(NodeId)> way = [this](NodeId node) {
    return Calls::Way{addresses.contains(node) ? open_channel(addresses.at(node)) : nullptr};
  };
};

TEST_F(SnapshotSenderTest, ReceiverThatHangsHoldsUpNobodyElse) {
  SnapshotSender streams(*store.database, *store.pool, way, [] { return true; });
  auto to_hung = send(streams, 2);
  auto to_good = send(streams, 3);
  ASSERT_EQ(to_good.wait_for(10s), std::future_status::ready);
  EXPECT_TRUE(to_good.get());
  EXPECT_EQ(to_hung.wait_for(0s), std::future_status::timeout);
  streams.stop();
  ASSERT_EQ(to_hung.wait_for(10s), std::future_status::ready);
  EXPECT_FALSE(to_hung.get());
}

TEST_F(SnapshotSenderTest, ReceiverThatTakesNothingIsGivenUp) {
  SnapshotSender streams(*store.database, *store.pool, way, [] { return true; }, Milliseconds(100));
  auto to_hung = send(streams, 2);
  ASSERT_EQ(to_hung.wait_for(10s), std::future_status::ready);
  EXPECT_FALSE(to_hung.get());
}

TEST_F(SnapshotSenderTest, OnlyTheEntriesThatTheFollowerLacksPrecedeTheState) {
  source.follower->held = raft::Index(1);
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{2}));
  EXPECT_EQ(good.order, "es");
  EXPECT_TRUE(source.keeps_log);
}

TEST_F(SnapshotSenderTest, ThePreviousReleaseGetsTheStateFirst) {
  source.follower->cluster_id.reset();
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2}));
  EXPECT_EQ(good.order, "see");
  EXPECT_TRUE(source.keeps_log);
}

TEST_F(SnapshotSenderTest, TheEntriesFollowANewerSnapshot) {
  source.on_list = [this] { write_snapshot(3); };
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.order, "eees");
}

TEST_F(SnapshotSenderTest, AFollowerThatDoesNotGainHearsWhatHasExpired) {
  source.follower->held = raft::Index(1);
  source.on_list = [this] {
    for (std::uint64_t index = 4; index <= 40; ++index)
      store.write({{group_one, {}, {storage::make_entry(1, index, std::string(2 << 20, 'm'))}}});
    write_snapshot(40);
    source.on_list = [this] { source.listed = {{raft::Index(3), storage::highest_index}}; };
  };
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.entries.front(), 2u);
  EXPECT_EQ(good.settled, (std::vector<std::uint64_t>{2, 2}));
}

TEST_F(SnapshotSenderTest, AFollowerThatHasStagedMoreWaitsForANewerSnapshot) {
  source.follower->held = raft::Index(3);
  EXPECT_FALSE(installs());
  EXPECT_EQ(source.provided, raft::Index(3));
  EXPECT_EQ(good.order, "");
  write_snapshot(3);
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.order, "s");
}

TEST_F(SnapshotSenderTest, PartsThatMakeUpForGrowthAreNotPaced) {
  // During the transfer, a megabyte stays in the store, and the log goes on.
  source.on_list = [this] {
    store.write({{group_one, {}, {storage::make_entry(1, 4, std::string(1'000'000, 'm'))}}});
    store.log->compact(group_one, raft::Index(5));
    store.write({storage::append_write(1, 5, 5)});
  };
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.unpaced, 9) << "two entries, twice the growth in parts of 300 kB, and the last";
}

TEST_F(SnapshotSenderTest, AnEntryThatWasSettledMeanwhileIsLeftOut) {
  delete_first_entry();
  source.named = {{raft::Index(2), raft::Index(2)}};
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{2}));
}

TEST_F(SnapshotSenderTest, ATransferDoesNotPassAMissingEntryUntilItIsRepaired) {
  delete_first_entry();
  std::set<raft::Index> reported;
  storage::watch_damage(*store.database, [&](const auto& one) { reported.insert(one.index); });
  EXPECT_FALSE(installs());
  EXPECT_EQ(reported, std::set{raft::Index(1)});
  EXPECT_EQ(good.through, 0u);
  store.log->rewrite_entry(group_one, storage::make_entry(1, 1, "copy"), [] {});
  store.committer->flush();
  EXPECT_TRUE(installs());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2}));
  storage::watch_damage(*store.database, nullptr);
}

TEST_F(SnapshotSenderTest, NodeThatNobodyKnowsIsToldAsFailed) {
  SnapshotSender streams(*store.database, *store.pool, way, [] { return true; });
  auto nowhere = send(streams, 9);
  ASSERT_EQ(nowhere.wait_for(10s), std::future_status::ready);
  EXPECT_FALSE(nowhere.get());
}

TEST_F(SnapshotSenderTest, ATransferFailsWithoutAThreadAndCanBeRepeated) {
  SnapshotSender streams(*store.database, *store.pool, way, [] { return false; });
  {
    const NoNewThreads limit;
    EXPECT_FALSE(send(streams, 3).get());
  }
  EXPECT_TRUE(send(streams, 3).get());
}

}  // namespace
}  // namespace warren::peers
