#include "storage/compatibility/format_check.h"

#include <rocksdb/db.h>
#include <rocksdb/env.h>
#include <rocksdb/write_batch.h>

#include <memory>
#include <string_view>
#include <vector>

#include "storage/integrity/batch_end.h"
#include "storage/integrity/wal_check.h"
#include "storage/integrity/wal_file.h"
#include "storage/linked_blobs/blob_layout.h"
#include "storage/linked_blobs/linking_file_system.h"
#include "storage/log_options.h"
#include "storage/wal_format.h"

namespace warren::storage {

namespace {

constexpr char sample_directory[] = "/warren-format-check";
constexpr std::uint64_t sample_batches = 3;

// Spans several blocks of a log, and does not repeat with the size of a block.
std::string sample_value() {
  std::string value;
  while (value.size() < 3 * wal::block_size)
    value += std::to_string(value.size());
  return value;
}

class SampleStore {
 public:
  SampleStore() = default;
  SampleStore(const SampleStore&) = delete;
  SampleStore& operator=(const SampleStore&) = delete;
  ~SampleStore() {
    for (rocksdb::ColumnFamilyHandle* family : families_)
      db_->DestroyColumnFamilyHandle(family).PermitUncheckedError();
  }

  rocksdb::Status open(const rocksdb::DBOptions& options) {
    rocksdb::DB* db = nullptr;
    const std::vector<rocksdb::ColumnFamilyDescriptor> families{
        {rocksdb::kDefaultColumnFamilyName, rocksdb::ColumnFamilyOptions()},
        {"log", log_options(rocksdb::ColumnFamilyOptions())}};
    rocksdb::Status status =
        rocksdb::DB::Open(options, sample_directory, families, &families_, &db);
    db_.reset(db);
    return status;
  }

  // Writes `sample_batches` batches, with every kind of operation that Warren uses.
  rocksdb::Status write() {
    rocksdb::WriteBatch small, large;
    small.Put(log(), "small", "value");
    large.Delete(log(), "small");
    large.DeleteRange(log(), "a", "b");
    large.Put(log(), "large", sample_value());
    rocksdb::WriteOptions options;
    options.sync = true;
    for (rocksdb::WriteBatch* batch : {&small, &large, &small})
      if (rocksdb::Status status = db_->Write(options, batch); !status.ok()) return status;
    return rocksdb::Status::OK();
  }

  rocksdb::Status flush() { return db_->Flush({}, log()); }

  rocksdb::Status verify() {
    std::string value;
    rocksdb::Status status = db_->Get({}, log(), "large", &value);
    if (!status.ok() || value == sample_value()) return status;
    return rocksdb::Status::Corruption("a value has changed");
  }

 private:
  rocksdb::ColumnFamilyHandle* log() const { return families_.back(); }

  std::unique_ptr<rocksdb::DB> db_;
  std::vector<rocksdb::ColumnFamilyHandle*> families_;
};

std::vector<std::string> sample_files(rocksdb::Env& env, std::string_view extension) {
  std::vector<std::string> names, paths;
  env.GetChildren(sample_directory, &names).PermitUncheckedError();
  for (const std::string& name : names)
    if (name.ends_with(extension)) paths.push_back(std::string(sample_directory) + '/' + name);
  return paths;
}

// An unknown operation is allowed, because WalDamage then relies on the record headers alone.
bool batch_ends_agree(WalFile& file) {
  for (BatchReader reader(file, 0); reader.next() == BatchReader::Step::batch;) {
    const auto end = find_batch_end(file, reader.batch_start());
    if (end && *end != reader.damage_offset()) return false;
  }
  return true;
}

// Turns an ordinary blob file into a linked one, with a single extent in its first link.
rocksdb::Status move_into_link(rocksdb::Env& env, const std::string& path) {
  constexpr std::size_t payload_bytes = wal::block_size - wal::header_size;
  std::string bytes, link;
  rocksdb::Status status = rocksdb::ReadFileToString(&env, path, &bytes);
  for (std::size_t at = 0; at < bytes.size(); at += payload_bytes)
    link.append(wal::header_size, '\0').append(bytes, at, payload_bytes);
  if (status.ok()) status = rocksdb::WriteStringToFile(&env, link, link_path(path, 1));
  if (!status.ok()) return status;
  const std::string table =
      encode(BlobExtent{0, 1, wal::header_size}) + encode(BlobTrailer{bytes.size(), 0, 1});
  return rocksdb::WriteStringToFile(&env, table, path);
}

rocksdb::Status write_linked_sample(const rocksdb::DBOptions& options) {
  {
    SampleStore store;
    rocksdb::Status status = store.open(options);
    if (status.ok()) status = store.write();
    if (status.ok()) status = store.flush();
    if (!status.ok()) return status;
  }
  const std::vector<std::string> blobs = sample_files(*options.env, ".blob");
  if (blobs.size() != 1) return rocksdb::Status::NotFound("a flush did not write one blob file");
  return move_into_link(*options.env, blobs.front());
}

}  // namespace

std::expected<void, std::string> check_wal_format(const rocksdb::DBOptions& options) {
  SampleStore store;
  rocksdb::Status status = store.open(options);
  if (status.ok()) status = store.write();
  if (!status.ok()) return std::unexpected("cannot write a sample: " + status.ToString());
  const WalReport report = check_wal(*options.env, sample_directory);
  if (report.verdict != WalVerdict::intact)
    return std::unexpected("in an intact sample, " + report.text);
  if (report.batches < sample_batches)
    return std::unexpected("some writes of a sample are not in its log files");
  for (const std::string& path : sample_files(*options.env, ".log"))
    if (const auto file = WalFile::open(*options.env, path); !file || !batch_ends_agree(*file))
      return std::unexpected("the operations in a sample have another layout");
  return {};
}

std::expected<void, std::string> check_linked_blob_reads(rocksdb::DBOptions options) {
  rocksdb::Status status = write_linked_sample(options);
  if (!status.ok()) return std::unexpected("cannot write a sample: " + status.ToString());
  const std::unique_ptr<rocksdb::Env> linking =
      rocksdb::NewCompositeEnv(std::make_shared<LinkingFileSystem>(
          options.env->GetFileSystem(), LinkingFileSystem::Writes::unchanged));
  options.env = linking.get();
  SampleStore store;
  status = store.open(options);
  if (status.ok()) status = store.verify();
  if (!status.ok()) return std::unexpected("cannot read a sample: " + status.ToString());
  return {};
}

}  // namespace warren::storage
