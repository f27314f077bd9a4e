#include "broker/node/restore/node_restore.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include "broker/base/utc_time.h"
#include "broker/catalog/level_6.h"
#include "broker/node/restore/other_nodes.h"
#include "broker/node/restore/restore_directory.h"
#include "broker/peers/grpc/peers.h"
#include "broker/runtime/system_clock.h"
#include "storage/group_log.h"
#include "storage/identity.h"

namespace warren {
namespace {

class NodeRestore : public testing::Test {
 protected:
  NodeRestore() {
    settings.data_dir = data;
    settings.node_name = "a@localhost";
    settings.cluster_listener = {"127.0.0.1", 0};
    settings.cluster_address = {"127.0.0.1", 1};
    std::filesystem::create_directories(data);
  }
  ~NodeRestore() override { std::filesystem::remove_all(data.parent_path()); }

  // An archive of two objects. `meanwhile` runs between them.
  Result<archive::Restored> write_archive(const archive::Moment&, const archive::NewNode& node,
                                          archive::RestoreTarget& target,
                                          const archive::OnProgress& on_progress) const {
    const raft::GroupId group(0);
    const raft::MemberId member{9, node.disk.value, 40};
    target.create(group, member);
    target.put_parts(group, {{"g", "definitions"}});
    bool goes_on = on_progress({100, 200, 1, 2});
    meanwhile();
    goes_on = goes_on && on_progress({200, 200, 2, 2});
    if (!goes_on) return fail(ReplyCode::connection_forced, "stopped");
    target.commit_state(group, {raft::Index(50), raft::Term(3), {.voters = {member}}});
    return archive::Restored{77, member, catalog::level_6};
  }

  Result<config::Settings> restore(const std::string& until = "",
                                   const std::string& url = "file:/a") {
    const auto find = [this](std::optional<std::uint64_t> until_ms) -> Result<archive::Moment> {
      requests.push_back(until_ms);
      if (!has_moment) return fail(ReplyCode::not_found, "no moment");
      return archive::Moment{.cluster_name = "shop", .level = catalog::level_6};
    };
    return restore_node(settings,
                        {url, until, stopping, [](const auto& reason) { FAIL() << reason; },
                         [this] { return free_bytes.load(); }},
                        {find, std::bind_front(&NodeRestore::write_archive, this)});
  }
  static testing::Matcher<const Result<config::Settings>&> fails_with(const std::string& text) {
    return testing::ResultOf(
        [](const Result<config::Settings>& result) { return result ? "" : result.error().text; },
        testing::HasSubstr(text));
  }

  std::unique_ptr<storage::Database> open_store() const {
    return storage::Database::open(data / "store", {}).value();
  }
  bool has_store() const { return std::filesystem::exists(data / "store/CURRENT"); }
  std::map<std::filesystem::path, std::filesystem::file_time_type> files() const {
    std::map<std::filesystem::path, std::filesystem::file_time_type> all;
    for (const auto& file : std::filesystem::recursive_directory_iterator(data))
      all[file.path()] = file.last_write_time();
    return all;
  }

  const std::filesystem::path data =
      testing::TempDir() + "restore-" + std::to_string(::getpid()) + "/data";
  config::Settings settings;
  std::atomic<bool> stopping = false;
  std::atomic<std::uint64_t> free_bytes = 1ULL << 40;
  bool has_moment = true;
  std::function<void()> meanwhile = [] {};
  std::vector<std::optional<std::uint64_t>> requests;
};

TEST_F(NodeRestore, TheStoreIsThatOfAMemberAndNotTakenForACopy) {
  ASSERT_TRUE(restore("1970-01-01T00:00:05Z"));
  EXPECT_THAT(requests, testing::ElementsAre(5000u));
  EXPECT_TRUE(check_no_unfinished_restore(data));
  const auto store = open_store();
  EXPECT_EQ(store->loss(), storage::Loss::none);
  EXPECT_FALSE(store->may_lack_replicas());
  EXPECT_EQ(store->version(), catalog::level_6.value);
  storage::Committer committer(*store);
  const storage::NodeIdentity node = storage::Identity::load(*store, committer)->node().value();
  EXPECT_EQ(node, (storage::NodeIdentity{77, 9, "a@localhost", node.founding, 40}));
  proto::FoundRequest cluster;
  ASSERT_TRUE(cluster.ParseFromString(node.founding));
  EXPECT_EQ(cluster.cluster_name(), "shop");
  EXPECT_TRUE(cluster.nodes().empty());
  storage::ReadPool pool(*store);
  storage::GroupLog log(*store, committer, pool, nullptr, nullptr);
  const raft::StoredGroup definitions = log.load(raft::GroupId(0)).value();
  EXPECT_EQ(definitions.self.disk, store->disk_id());
  EXPECT_EQ(definitions.hard_state.commit, raft::Index(50));
}

TEST_F(NodeRestore, TheSameRestoreAgainReadsAndChangesNothing) {
  ASSERT_TRUE(restore("1970-01-01T00:00:05Z"));
  const auto before = files();
  EXPECT_TRUE(restore("1970-01-01T00:00:05.000Z"));
  EXPECT_EQ(requests.size(), 1u);
  EXPECT_EQ(files(), before);
}

TEST_F(NodeRestore, AFutureTimeIsRefusedUnlessClocksMayDifferByThatMuch) {
  const auto now_ms = static_cast<std::int64_t>(runtime::wall_ms_now());
  EXPECT_THAT(restore(utc_time_text(now_ms + 1'800'000)), fails_with("in the future: it is now 2"));
  EXPECT_TRUE(requests.empty());
  EXPECT_TRUE(check_no_unfinished_restore(data));
  EXPECT_TRUE(restore(utc_time_text(now_ms + 5000)));
}

TEST_F(NodeRestore, ARefusedTimeStaysRefusedWhenItHasPassed) {
  ASSERT_THAT(restore("2999-01-01T00:00:00Z"), fails_with("in the future"));
  std::string refused;
  std::getline(std::ifstream(data / "restore-refused"), refused);
  ASSERT_TRUE(refused.contains("2999"));
  std::ofstream(data / "restore-refused") << refused.replace(refused.find("2999"), 4, "1999");

  EXPECT_THAT(restore("1999-01-01T00:00:00Z"), fails_with("when it was first given"));
  EXPECT_TRUE(requests.empty());
  std::filesystem::remove(data / "restore-refused");
  EXPECT_TRUE(restore("1999-01-01T00:00:00Z"));
}

// The clock may have been set back since the restore.
TEST_F(NodeRestore, ACompletedRestoreStartsEvenIfItsTimeIsInTheFuture) {
  {
    const auto directory = RestoreDirectory::begin(data, "file:/a until 2999-01-01T00:00:00.000Z");
    ASSERT_TRUE(directory);
    ASSERT_TRUE(storage::Database::open(data / "store.restoring", {}).value()->set_version(6));
    ASSERT_TRUE((*directory)->finish());
  }
  EXPECT_TRUE(restore("2999-01-01T00:00:00Z"));
  EXPECT_TRUE(requests.empty());
}

TEST_F(NodeRestore, AnotherRestoreIsRefusedAndChangesNothing) {
  ASSERT_TRUE(restore());
  const auto before = files();
  EXPECT_THAT(restore("1970-01-01T00:00:05Z"), fails_with("from the restore of file:/a"));
  EXPECT_THAT(restore("", "file:/b"), fails_with("already has data"));
  EXPECT_EQ(files(), before);
}

TEST_F(NodeRestore, ItBeginsAgainOnceTheStoreIsGone) {
  ASSERT_TRUE(restore());
  std::filesystem::remove_all(data / "store");
  ASSERT_TRUE(restore());
  EXPECT_TRUE(has_store());
}

TEST_F(NodeRestore, ItsRecordDoesNotVouchForTheDataThatReplacesItsStore) {
  ASSERT_TRUE(restore());
  ASSERT_TRUE(check_no_unfinished_restore(data));
  EXPECT_EQ(DataDirectory(data).completed_restore(), "file:/a");

  std::filesystem::remove_all(data / "store");
  ASSERT_TRUE(check_no_unfinished_restore(data));
  EXPECT_FALSE(std::filesystem::exists(data / "restored"));
  ASSERT_TRUE(open_store()->set_version(catalog::level_6.value));
  EXPECT_THAT(restore(), fails_with("already has data, and nothing was changed"));
}

TEST_F(NodeRestore, AMembersStoreIsRefused) {
  ASSERT_TRUE(open_store()->set_version(5));
  const auto before = files();
  EXPECT_THAT(restore(), fails_with("already has data"));
  EXPECT_EQ(files(), before);
}

TEST_F(NodeRestore, ADamagedStoreIsRefused) {
  open_store();
  std::filesystem::remove(data / "store/warren-store");
  EXPECT_THAT(restore(), fails_with("already has data"));
}

TEST_F(NodeRestore, ANodeThatWasToldToJoinIsRefused) {
  ASSERT_TRUE(DataDirectory(data).plan_join(DiskId(1), DataDirectory::OldStore::kept, {"b:1"}));
  EXPECT_THAT(restore(), fails_with("already has data"));
}

TEST_F(NodeRestore, AStoreThatNeverHadAClusterIsReplacedUnlessItIsOpen) {
  auto store = open_store();
  const std::uint64_t unused_disk = store->disk_id();
  const auto lock = RestoreDirectory::begin(data, "file:/a");
  ASSERT_FALSE(lock);
  EXPECT_THAT(lock.error().text, testing::HasSubstr("another process"));
  store.reset();
  ASSERT_TRUE(restore());
  EXPECT_NE(open_store()->disk_id(), unused_disk);
}

TEST_F(NodeRestore, NothingElseCanUseTheDirectoryMeanwhile) {
  meanwhile = [this] {
    EXPECT_FALSE(check_no_unfinished_restore(data));
    EXPECT_FALSE(storage::Database::open(data / "store", {}));
    EXPECT_FALSE(RestoreDirectory::begin(data, "file:/a"));
  };
  EXPECT_TRUE(restore());
}

TEST_F(NodeRestore, AStoreOnAnotherDiskIsRefusedAtOnce) {
  std::filesystem::create_directory(data.parent_path() / "disk");
  std::filesystem::create_directory_symlink(data.parent_path() / "disk", data / "store");
  EXPECT_THAT(restore(), fails_with("link or a mount point"));
}

TEST_F(NodeRestore, AStoppedRestoreStaysUnfinishedUntilOneSucceeds) {
  meanwhile = [this] { stopping = true; };
  EXPECT_THAT(restore(), fails_with("stopped"));
  EXPECT_FALSE(has_store());
  has_moment = false;
  EXPECT_THAT(restore(), fails_with("no moment"));
  EXPECT_THAT(check_no_unfinished_restore(data).error().text,
              testing::HasSubstr("Start with --restore-archive"));

  std::ofstream(data / "store.restoring/000009.log") << "left by a crash";
  has_moment = true;
  stopping = false;
  meanwhile = [] {};
  ASSERT_TRUE(restore());
  EXPECT_TRUE(check_no_unfinished_restore(data));
}

TEST_F(NodeRestore, OneThatFindsNoMomentLeavesNothingUnfinished) {
  EXPECT_THAT(restore("yesterday"), fails_with("--until 'yesterday' is not a time"));
  has_moment = false;
  EXPECT_THAT(restore(), fails_with("no moment"));
  EXPECT_TRUE(check_no_unfinished_restore(data));
}

TEST_F(NodeRestore, LackOfSpaceEndsItAndFreesWhatItHasWritten) {
  meanwhile = [this] { free_bytes = 1u << 20; };
  EXPECT_THAT(restore(), fails_with("too little space"));
  EXPECT_FALSE(has_store());
  EXPECT_TRUE(std::filesystem::is_empty(data / "store.restoring"));
  EXPECT_THAT(restore(), fails_with("too little space"));
  EXPECT_EQ(requests.size(), 1u);
}

// The configured peer answers as a member of a cluster that has this node.
class NodeRestoreBesidePeer : public NodeRestore {
 protected:
  NodeRestoreBesidePeer() {
    settings.cluster_secret = secret;
    settings.nodes[1] = {"b@localhost", {"127.0.0.1", static_cast<std::uint16_t>(peer->port())}};
    settings.discovery.bootstrap_votes = 1;
  }
  void answer_as_member() {
    proto::ProbeReply reply;
    reply.mutable_self()->set_address(settings.nodes[1].cluster.text());
    proto::NodeAddress& member = *reply.add_members();
    member.set_name(settings.node_name);
    member.set_address(settings.cluster_address.text());
    peer->answers().on<peers::Probe>([reply](const auto&, const auto& respond) { respond(reply); });
  }

  const std::string secret = std::string(32, 's');
  const std::unique_ptr<storage::Database> peer_store =
      storage::Database::open(data.parent_path() / "peer", {}).value();
  storage::ReadPool peer_pool{*peer_store};
  const std::unique_ptr<peers::Peers> peer =
      peers::Peers::listen("127.0.0.1:0", *peer_store, peer_pool, [] { return false; },
                           {.secret = secret, .closed = true})
          .value();
};

TEST_F(NodeRestoreBesidePeer, AMemberJoinsInsteadAndMayKeepItsFlag) {
  answer_as_member();
  const auto joining = restore();
  ASSERT_TRUE(joining);
  EXPECT_TRUE(requests.empty());
  EXPECT_FALSE(has_store());
  EXPECT_FALSE(std::filesystem::exists(data / "store.restoring"));
  EXPECT_TRUE(joining->nodes.empty());
  EXPECT_THAT(joining->seeds, testing::Contains(settings.nodes[1].cluster));
  EXPECT_EQ(joining->discovery.bootstrap_votes, 0u);

  ASSERT_TRUE(open_store()->set_version(catalog::level_6.value));
  EXPECT_EQ(restore().value().nodes.size(), 1u);
}

TEST_F(NodeRestoreBesidePeer, AClusterThatReturnsDuringTheRestoreWins) {
  meanwhile = [this] { answer_as_member(); };
  EXPECT_TRUE(restore().value().nodes.empty());
  EXPECT_EQ(requests.size(), 1u);
  EXPECT_FALSE(has_store());
  EXPECT_TRUE(check_no_unfinished_restore(data));
}

}  // namespace
}  // namespace warren
