#include "storage/disk/file_listing.h"

#include <rocksdb/db.h>
#include <rocksdb/listener.h>

#include <algorithm>
#include <cstddef>
#include <vector>

#include "storage/check.h"

namespace warren::storage {

namespace {

constexpr std::size_t always_listed_files = 128;
constexpr std::uint64_t outdated_divisor = 64;
// Each file counts as at least this large, so that small files are not listed more often.
constexpr std::uint64_t least_file_weight = 1u << 20;

class FileListener final : public rocksdb::EventListener {
 public:
  FileCounts& counts() { return counts_; }

  void OnFlushCompleted(rocksdb::DB*, const rocksdb::FlushJobInfo& job) override {
    if (job.cf_name == "state") ++counts_.state_jobs;
    if (job.cf_name != "log") return;
    const std::uint64_t added = bytes_of(job.blob_file_addition_infos);
    counts_.flushed_bytes += added;
    on_change(added + job.table_properties.data_size);
  }

  void OnCompactionCompleted(rocksdb::DB*, const rocksdb::CompactionJobInfo& job) override {
    if (job.cf_name == "state") ++counts_.state_jobs;
    if (job.cf_name != "log" || !job.status.ok()) return;
    const std::uint64_t added = bytes_of(job.blob_file_addition_infos);
    counts_.copied_bytes += added;
    const std::uint64_t read = job.stats.total_input_bytes;
    on_change(added + read - std::min(read, job.stats.total_output_bytes));
    for (const rocksdb::BlobFileGarbageInfo& file : job.blob_file_garbage_infos)
      on_change(file.garbage_blob_bytes);
  }

 private:
  static std::uint64_t bytes_of(const std::vector<rocksdb::BlobFileAdditionInfo>& files) {
    std::uint64_t bytes = 0;
    for (const rocksdb::BlobFileAdditionInfo& file : files)
      bytes += file.total_blob_bytes;
    return bytes;
  }
  void on_change(std::uint64_t bytes) {
    counts_.changed_bytes += std::max(bytes, least_file_weight);
  }

  FileCounts counts_;
};

}  // namespace

std::shared_ptr<rocksdb::EventListener> make_file_listener() {
  return std::make_shared<FileListener>();
}

FileCounts& file_counts(const Database& database) {
  FileListener* found = nullptr;
  for (const auto& listener : database.db().GetDBOptions().listeners)
    if (auto* own = dynamic_cast<FileListener*>(listener.get())) found = own;
  STORAGE_CHECK(found != nullptr, "the store was opened without a listener for its files");
  return found->counts();
}

void FileListing::renew() {
  const std::uint64_t changed = counts_.changed_bytes;
  rocksdb::ColumnFamilyMetaData log;
  database_.db().GetColumnFamilyMetaData(database_.log(), &log);
  ++counts_.listings;
  files_ = {};
  files_.key_bytes = log.size;
  BlobFile all;
  for (const rocksdb::BlobMetaData& file : log.blob_files) {
    files_.files.push_back({file.blob_file_size, file.garbage_blob_bytes, file.blob_file_number});
    files_.entries += file.total_blob_count - file.garbage_blob_count;
    all.bytes += file.blob_file_size;
    all.garbage += file.garbage_blob_bytes;
  }
  std::ranges::sort(files_.files, {}, &BlobFile::number);
  sum_ = {.files = {all}, .key_bytes = files_.key_bytes, .entries = files_.entries};
  tables_.clear();
  for (const rocksdb::LevelMetaData& level : log.levels)
    for (const rocksdb::SstFileMetaData& table : level.files)
      tables_.push_back({table.smallestkey, table.largestkey, table.size,
                         table.oldest_blob_file_number, level.level == 0});
  const std::size_t count = files_.files.size() + tables_.size();
  const std::uint64_t weight = std::max(sum_.bytes(), count * least_file_weight);
  outdated_at_ = count <= always_listed_files ? 0 : changed + weight / outdated_divisor;
}

void FileListing::renew_if_outdated() {
  if (counts_.changed_bytes >= outdated_at_) renew();
}

}  // namespace warren::storage
