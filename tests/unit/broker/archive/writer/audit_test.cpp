// Progress counts the objects of the jobs, and ObjectCount those of the bucket.
#include "broker/archive/writer/audit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "broker/archive/writer/progress.h"

namespace warren::archive {
namespace {

class ArchiveAuditTest : public testing::Test {
 protected:
  using Kind = DataName::Kind;

  ArchiveAuditTest() { progress.add_cut({1000, {90, 90, 90}, {false, false, false}, 1000}); }

  void upload(proto::UploadRequest job, Number number, std::uint32_t group, const DataName& name) {
    job.set_number(number);
    proto::UploadReply reply;
    reply.set_objects(1);
    proto::UploadedEntries& entries = *reply.add_entries();
    entries.set_group(group);
    entries.set_through(name.kind == Kind::base ? job.tasks(0).through() : number);
    entries.set_own_objects(name.group == DataName::shared ? 0 : 1);
    progress.on_uploaded(job, reply);
    bucket.push_back(name);
  }
  void upload_log(Number number, std::uint32_t group, bool is_shared) {
    upload({}, number, group,
           {Kind::log, is_shared ? DataName::shared : raft::GroupId(group), number});
  }
  void upload_base_and_state(Number number, std::uint32_t group) {
    progress.add_cut({9000, {90, 90, 90}, {false, false, false}, 9000});
    upload(progress.base_job(group, number, Milliseconds(1)).value(), number, group,
           {Kind::base, raft::GroupId(group), number, number});
    proto::UploadRequest job;
    job.set_kind(proto::UploadRequest::STATE);
    job.add_tasks()->set_group(group);
    proto::UploadReply reply;
    reply.mutable_state()->set_number(number + 1);
    reply.mutable_state()->set_objects(1);
    progress.on_uploaded(job, reply);
    bucket.push_back({Kind::state, raft::GroupId(group), number + 1});
  }
  std::string audit_without(std::size_t deleted) const {
    ObjectCount count("T", progress.uploaded());
    for (std::size_t object = 0; object < bucket.size(); ++object)
      if (object != deleted &&
          (bucket[object].kind != Kind::log || bucket[object].number <= count.log_to()))
        count.add(bucket[object]);
    const Result<void> result = count.check();
    return result ? "" : result.error().text;
  }

  Config config;
  Progress progress{config, {}};
  std::vector<DataName> bucket;
};

TEST_F(ArchiveAuditTest, NoticesEachMissingObjectOfTheLogInWhateverOrderTheJobsEnd) {
  upload_log(12, 2, true);
  upload_log(11, 1, true);
  upload_log(10, 0, false);
  upload_log(14, 1, false);
  upload_log(13, 2, true);
  EXPECT_EQ(audit_without(bucket.size()), "");
  for (std::size_t object = 0; object < bucket.size(); ++object)
    EXPECT_THAT(audit_without(object), testing::HasSubstr("under T/log/ were deleted")) << object;
}

TEST_F(ArchiveAuditTest, NeedsABaseAndItsStateButNotTheLogThatTheyReplace) {
  upload_log(10, 0, false);
  upload_log(11, 1, true);
  upload_base_and_state(12, 1);
  upload_log(14, 1, true);
  EXPECT_EQ(audit_without(1), "");
  EXPECT_THAT(audit_without(2), testing::HasSubstr("T/bases/1/"));
  EXPECT_THAT(audit_without(3), testing::HasSubstr("T/states/1/"));
  EXPECT_THAT(audit_without(4), testing::HasSubstr("T/log/"));
}

TEST_F(ArchiveAuditTest, ListsTheSharedObjectsOfAnIdleGroupThatHasANewBase) {
  upload_log(5, 2, true);
  upload_log(10, 1, true);
  upload_base_and_state(12, 1);
  EXPECT_EQ(audit_without(bucket.size()), "");
  EXPECT_THAT(audit_without(0), testing::HasSubstr("T/log/"));
}

}  // namespace
}  // namespace warren::archive
