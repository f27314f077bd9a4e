#include "storage/integrity/state_copy.h"

#include <rocksdb/db.h>
#include <rocksdb/utilities/stackable_db.h>
#include <rocksdb/write_batch.h>

#include "storage/check.h"
#include "storage/integrity/checked_scan.h"
#include "storage/keys.h"

namespace warren::storage {

namespace {

bool has_state_tag(std::string_view key, StateTag tag) {
  return key.starts_with(static_cast<char>(tag));
}

// The key of the part to which a record of the part index points.
std::string indexed_part_key(std::string_view key, std::string_view value) {
  Decoder in(key.substr(1));
  const raft::GroupId group(in.u32());
  in.u32();  // the generation
  return part_data_key(group, Decoder(value).u64(), in.rest());
}

}  // namespace

class StateCopy::CopyingDb final : public rocksdb::StackableDB {
 public:
  CopyingDb(rocksdb::DB* db, rocksdb::ColumnFamilyHandle* family)
      : StackableDB(db), copy(*db, family) {}

  using StackableDB::Write;
  rocksdb::Status Write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch* batch) override {
    return copy.write(options, *batch);
  }

  StateCopy copy;
};

// Applies a batch to the copy. REQUIRES: its mutex is held.
class StateCopy::Updater final : public rocksdb::WriteBatch::Handler {
 public:
  explicit Updater(StateCopy& copy) : copy_(copy), family_(copy.family_->GetID()) {}

  rocksdb::Status PutCF(std::uint32_t family, const rocksdb::Slice& key,
                        const rocksdb::Slice& value) override {
    if (family != family_) return {};
    auto record = copy_.records_.find(key.ToStringView());
    if (record == copy_.records_.end()) record = copy_.records_.try_emplace(key.ToString()).first;
    if (has_state_tag(record->first, StateTag::data))
      copy_.old_parts_.erase(record->first);
    else
      record->second = value.ToStringView();
    if (has_state_tag(record->first, StateTag::part_index))
      copy_.records_.erase(indexed_part_key(record->first, record->second));
    return {};
  }

  rocksdb::Status DeleteCF(std::uint32_t family, const rocksdb::Slice& key) override {
    if (family != family_) return {};
    const std::string deleted = key.ToString();
    copy_.records_.erase(deleted);
    copy_.old_parts_.erase(deleted);
    return {};
  }

  rocksdb::Status DeleteRangeCF(std::uint32_t family, const rocksdb::Slice& first,
                                const rocksdb::Slice& end) override {
    if (family != family_ || first.compare(end) >= 0) return {};
    const auto erase_from = [&](auto& keys) {
      keys.erase(keys.lower_bound(first.ToStringView()), keys.lower_bound(end.ToStringView()));
    };
    erase_from(copy_.records_);
    erase_from(copy_.old_parts_);
    return {};
  }

 private:
  StateCopy& copy_;
  const std::uint32_t family_;
};

std::unique_ptr<rocksdb::DB> StateCopy::attach(std::unique_ptr<rocksdb::DB> db,
                                               rocksdb::ColumnFamilyHandle* family) {
  return std::make_unique<CopyingDb>(db.release(), family);
}

StateCopy& StateCopy::of(const Database& database) {
  return static_cast<CopyingDb&>(database.db()).copy;
}

// The parts are not read: their keys follow from the part index.
std::expected<void, std::string> StateCopy::load() {
  constexpr char parts = static_cast<char>(StateTag::data);
  if (auto loaded = load_range("", {parts}); !loaded) return loaded;
  return load_range({static_cast<char>(parts + 1)}, "\xff");
}

std::expected<void, std::string> StateCopy::load_range(const std::string& first,
                                                       const std::string& end) {
  const rocksdb::Status status = scan_checked(
      db_, family_, first, end,
      [this](std::string_view key, std::string_view value) { records_.emplace(key, value); });
  if (!status.ok()) return std::unexpected(status.ToString());
  return {};
}

rocksdb::Status StateCopy::write(const rocksdb::WriteOptions& options, rocksdb::WriteBatch& batch) {
  const std::lock_guard writing(write_mutex_);
  if (rocksdb::Status status = db_.Write(options, &batch); !status.ok()) return status;
  const std::lock_guard lock(mutex_);
  Updater updater(*this);
  const rocksdb::Status updated = batch.Iterate(&updater);
  STORAGE_CHECK(updated.ok(), "a batch has an unsupported operation: " + updated.ToString());
  return {};
}

std::optional<std::string> StateCopy::get(std::string_view key) const {
  const std::lock_guard lock(mutex_);
  const auto record = records_.find(key);
  return record == records_.end() ? std::nullopt : std::optional(record->second);
}

StateCopy::Records StateCopy::with_prefix(std::string_view prefix) const {
  const std::lock_guard lock(mutex_);
  Records found;
  for (auto at = records_.lower_bound(prefix);
       at != records_.end() && at->first.starts_with(prefix); ++at)
    found.emplace_back(at->first.substr(prefix.size()), at->second);
  return found;
}

// No other write may come between reading a record and writing it: a newer vote would be undone.
std::expected<void, std::string> StateCopy::begin_rewrite() {
  const std::lock_guard writing(write_mutex_);
  rocksdb::WriteBatch batch;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [key, value] : records_) {
      if (has_state_tag(key, StateTag::data))
        request_part(key);
      else
        batch.Put(family_, key, value);
      if (has_state_tag(key, StateTag::part_index)) request_part(indexed_part_key(key, value));
    }
    has_requests_ = !requests_.empty();
  }
  rocksdb::WriteOptions options;
  options.sync = true;
  const rocksdb::Status status = db_.Write(options, &batch);
  if (!status.ok()) return std::unexpected(status.ToString());
  return {};
}

void StateCopy::request_part(const std::string& key) {
  old_parts_.insert(key);
  requests_.emplace(Decoder(std::string_view(key).substr(1)).u32());
}

bool StateCopy::take_rewrite_request(raft::GroupId group) {
  if (!has_requests_) return false;
  const std::lock_guard lock(mutex_);
  const bool requested = requests_.erase(group) > 0;
  has_requests_ = !requests_.empty();
  return requested;
}

bool StateCopy::is_rewritten() const {
  const std::lock_guard lock(mutex_);
  return old_parts_.empty();
}

}  // namespace warren::storage
