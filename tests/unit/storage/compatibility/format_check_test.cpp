#include "storage/compatibility/format_check.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <memory>
#include <string>
#include <vector>

namespace warren::storage {
namespace {

// Makes RocksDB's files look as another version might write or name them.
class AlteredFiles : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "AlteredFiles"; }

  rocksdb::IOStatus NewWritableFile(const std::string& name, const rocksdb::FileOptions& options,
                                    std::unique_ptr<rocksdb::FSWritableFile>* result,
                                    rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->NewWritableFile(name, options, result, debug);
    if (status.ok() && !prefixed.empty() && name.ends_with(prefixed))
      status = (*result)->Append("a new header", {}, debug);
    return status;
  }
  rocksdb::IOStatus GetChildren(const std::string& directory, const rocksdb::IOOptions& options,
                                std::vector<std::string>* names,
                                rocksdb::IODebugContext* debug) override {
    rocksdb::IOStatus status = target()->GetChildren(directory, options, names, debug);
    if (!unlisted.empty())
      std::erase_if(*names, [&](const std::string& name) { return name.ends_with(unlisted); });
    return status;
  }

  std::string prefixed, unlisted;  // extensions
};

class FormatCheck : public testing::Test {
 public:
  FormatCheck() {
    options.create_if_missing = true;
    options.create_missing_column_families = true;
    options.env = env.get();
  }
  static std::string error_of(const std::expected<void, std::string>& checked) {
    return checked ? "" : checked.error();
  }

  const std::unique_ptr<rocksdb::Env> memory{rocksdb::NewMemEnv(rocksdb::Env::Default())};
  const std::shared_ptr<AlteredFiles> files =
      std::make_shared<AlteredFiles>(memory->GetFileSystem());
  const std::unique_ptr<rocksdb::Env> env = rocksdb::NewCompositeEnv(files);
  rocksdb::DBOptions options;
};

TEST_F(FormatCheck, TheLogOfThisRocksDbIsUnderstood) {
  EXPECT_EQ(error_of(check_wal_format(options)), "");
}

TEST_F(FormatCheck, ALogWithOtherRecordTypesIsNoticed) {
  options.recycle_log_file_num = 1;  // its records have a longer header
  options.wal_recovery_mode = rocksdb::WALRecoveryMode::kSkipAnyCorruptedRecords;
  EXPECT_THAT(error_of(check_wal_format(options)), testing::StartsWith("in an intact sample"));
}

TEST_F(FormatCheck, ALogWithAFileHeaderIsNoticed) {
  files->prefixed = ".log";
  EXPECT_THAT(error_of(check_wal_format(options)), testing::StartsWith("in an intact sample"));
}

TEST_F(FormatCheck, ALogThatIsNotFoundIsNoticed) {
  files->unlisted = ".log";
  EXPECT_THAT(error_of(check_wal_format(options)), testing::HasSubstr("not in its log files"));
}

TEST_F(FormatCheck, ThisRocksDbReadsLinkedBlobFiles) {
  EXPECT_EQ(error_of(check_linked_blob_reads(options)), "");
}

TEST_F(FormatCheck, ALinkedBlobFileThatCannotBeReadIsNoticed) {
  files->prefixed = ".blob.1";
  EXPECT_THAT(error_of(check_linked_blob_reads(options)), testing::StartsWith("cannot read"));
}

}  // namespace
}  // namespace warren::storage
