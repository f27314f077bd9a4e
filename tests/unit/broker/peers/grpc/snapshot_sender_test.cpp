// Real streams to receivers in this process, one of which hangs.
#include "broker/peers/grpc/snapshot_sender.h"

#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <future>
#include <mutex>

#include "broker/peers/grpc/credentials.h"
#include "proto/raft.grpc.pb.h"
#include "storage/integrity/damage_reports.h"
#include "storage/snapshot_store.h"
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

  bool installs = true;
  std::vector<std::uint64_t> entries;  // received
  std::vector<std::uint64_t> settled;
  int unpaced = 0;  // parts

 private:
  grpc::Status InstallSnapshot(grpc::ServerContext*, grpc::ServerReader<proto::SnapshotPart>* parts,
                               proto::SnapshotResult* result) override {
    if (hangs_) let_go_.get_future().wait();
    proto::SnapshotPart part;
    bool has_last = false;
    while (parts->Read(&part) && (installs || part.after() == 0)) {
      has_last = part.last();
      unpaced += part.unpaced() ? 1 : 0;
      for (const proto::RaftEntry& entry : part.live_entries())
        entries.push_back(entry.index());
      settled.insert(settled.end(), part.settled().begin(), part.settled().end());
    }
    result->set_installed(installs && has_last);
    return grpc::Status::OK;
  }

  const bool hangs_;
  int port_ = 0;
  std::promise<void> let_go_;
  std::unique_ptr<grpc::Server> server_;
};

class SnapshotSenderTest : public ::testing::Test {
 protected:
  SnapshotSenderTest() {
    store.log->create(group_one, self_member);
    store.write({storage::append_write(1, 1, 3)});
    store.wait_written();
    storage::SnapshotWriter writer(*store.database, *store.committer, store.mailbox.post(),
                                   group_one);
    for (char key = 'a'; key <= 'z'; ++key)  // more than a stream buffers
      writer.put({&key, 1}, std::string(300'000, key));
    bool done = false;
    writer.commit({raft::Index(2), raft::Term(1), {{self_member}, {}}}, [&] { done = true; });
    store.mailbox.pump_until([&] { return done; });
    addresses = {{NodeId(2), hung.address()}, {NodeId(3), good.address()}};
  }
  // Whether it was installed; waits ten seconds at most.
  std::future<bool> send(SnapshotSender& streams, std::uint32_t node, bool may_leave_out = true) {
    auto told = std::make_shared<std::promise<bool>>();
    streams.send({.group = GroupId(1),
                  .term = raft::Term(1),
                  .to = {node, node, 1},
                  .may_leave_out = may_leave_out,
                  .sent = [told](raft::Index, bool ok) { told->set_value(ok); },
                  .list_entries =
                      [this](EntryList which, const auto& answer) {
                        answer(which == EntryList::required ? required : of_snapshot);
                      }});
    return told->get_future();
  }

  void delete_first_entry() {
    store.log->compact(group_one, raft::Index(3));
    store.log->delete_entries(group_one, {{raft::Index(1), raft::Index(1)}});
    store.committer->flush();
  }

  storage::IndexRuns of_snapshot{{raft::Index(1), storage::highest_index}}, required = of_snapshot;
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
  SnapshotSender streams(*store.database, way, [] { return true; });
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
  SnapshotSender streams(*store.database, way, [] { return true; }, Milliseconds(100));
  auto to_hung = send(streams, 2);
  ASSERT_EQ(to_hung.wait_for(10s), std::future_status::ready);
  EXPECT_FALSE(to_hung.get());
}

TEST_F(SnapshotSenderTest, ReceiverIsNotSentAgainWhatItInstalled) {
  SnapshotSender streams(*store.database, way, [] { return true; });
  EXPECT_TRUE(send(streams, 3).get());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2}));
  good.entries.clear();
  EXPECT_TRUE(send(streams, 3).get());
  EXPECT_TRUE(good.entries.empty());
  // The receiver keeps refusing, as if it had lost its entries.
  good.installs = false;
  for (int i = 0; i < 100 && good.entries.empty(); ++i)
    EXPECT_FALSE(send(streams, 3).get());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2}));
}

TEST_F(SnapshotSenderTest, ReceiverThatMayBeOfTheFirstReleaseIsSentAllEachTime) {
  SnapshotSender streams(*store.database, way, [] { return true; });
  EXPECT_TRUE(send(streams, 3, false).get());
  EXPECT_TRUE(send(streams, 3, false).get());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2, 1, 2}));
}

TEST_F(SnapshotSenderTest, PartsThatMakeUpForGrowthAreNotPaced) {
  std::once_flag once;
  // Called as the first part is sent: a megabyte stays in the store, and the log goes on.
  SnapshotSender streams(*store.database, way, [&] {
    std::call_once(once, [this] {
      store.write({{group_one, {}, {storage::make_entry(1, 4, std::string(1'000'000, 'm'))}}});
      store.log->compact(group_one, raft::Index(5));
      store.write({storage::append_write(1, 5, 5)});
    });
    return true;
  });
  EXPECT_TRUE(send(streams, 3).get());
  EXPECT_GE(good.unpaced, 5) << "twice the growth, in parts of 300 kB, less the first part";
  EXPECT_LE(good.unpaced, 7) << "the last two parts are small";
}

TEST_F(SnapshotSenderTest, AnEntryThatWasSettledMeanwhileIsListed) {
  delete_first_entry();
  required = {{raft::Index(2), raft::Index(2)}};
  SnapshotSender streams(*store.database, way, [] { return false; });
  EXPECT_TRUE(send(streams, 3).get());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{2}));
  EXPECT_EQ(good.settled, (std::vector<std::uint64_t>{1, 1}));
}

TEST_F(SnapshotSenderTest, NoSnapshotIsCompletedUntilAMissingEntryIsRepaired) {
  delete_first_entry();
  std::vector<raft::Index> reported;
  storage::watch_damage(*store.database, [&](const auto& one) { reported.push_back(one.index); });
  SnapshotSender streams(*store.database, way, [] { return false; });
  EXPECT_FALSE(send(streams, 3).get());
  EXPECT_EQ(reported, std::vector{raft::Index(1)});
  good.entries.clear();
  EXPECT_FALSE(send(streams, 3).get());
  EXPECT_TRUE(good.entries.empty()) << "the transfer is not repeated in vain";
  store.log->rewrite_entry(group_one, storage::make_entry(1, 1, "copy"), [] {});
  store.committer->flush();
  EXPECT_TRUE(send(streams, 3).get());
  EXPECT_EQ(good.entries, (std::vector<std::uint64_t>{1, 2}));
  storage::watch_damage(*store.database, nullptr);
}

TEST_F(SnapshotSenderTest, NodeThatNobodyKnowsIsToldAsFailed) {
  SnapshotSender streams(*store.database, way, [] { return true; });
  auto nowhere = send(streams, 9);
  ASSERT_EQ(nowhere.wait_for(10s), std::future_status::ready);
  EXPECT_FALSE(nowhere.get());
}

}  // namespace
}  // namespace warren::peers
