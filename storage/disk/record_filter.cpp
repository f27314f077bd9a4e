#include "storage/disk/record_filter.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <utility>

#include "storage/keys.h"

namespace warren::storage {

// One compaction's filter. RocksDB calls it from one thread.
class RecordTrimming final : public rocksdb::CompactionFilter {
 public:
  explicit RecordTrimming(const RecordFilter& owner) : owner_(owner) {}

  const char* Name() const override { return "warren.RecordTrimming"; }

  // Decides by the key alone, to avoid reading blobs that will be kept unchanged.
  Decision FilterBlobByKey(int, const rocksdb::Slice& key, std::string*,
                           std::string*) const override {
    raft::Index index;
    const auto trimmer = owner_.trimmer_for({key.data(), key.size()}, index);
    return trimmer != nullptr && trimmer->may_be_sparse(index) ? Decision::kUndetermined
                                                               : Decision::kKeep;
  }

  Decision FilterV2(int, const rocksdb::Slice& key, ValueType type, const rocksdb::Slice& value,
                    std::string* changed, std::string*) const override {
    raft::Index index;
    const auto trimmer = owner_.trimmer_for({key.data(), key.size()}, index);
    if (type != ValueType::kValue || trimmer == nullptr || !trimmer->may_be_sparse(index))
      return Decision::kKeep;
    const std::string_view record(value.data(), value.size());
    Decoder in(record);
    in.varint();  // the term
    const std::uint8_t kind = in.u8();
    if (!in.ok() || kind != static_cast<std::uint8_t>(raft::EntryKind::command))
      return Decision::kKeep;
    auto trimmed = trimmer->trim(index, in.rest());
    if (!trimmed) return Decision::kKeep;
    changed->assign(record.substr(0, record.size() - in.rest().size()));
    changed->append(*trimmed);
    return Decision::kChangeValue;
  }

 private:
  const RecordFilter& owner_;
};

RecordFilter* RecordFilter::of(const Database& database) {
  const auto options = database.db().GetOptions(database.log());
  return dynamic_cast<RecordFilter*>(options.compaction_filter_factory.get());
}

void RecordFilter::note_deleted(raft::GroupId group, const DeletedEntries& deleted) {
  std::lock_guard lock(mutex_);
  auto [at, fresh] = deleted_.try_emplace(group, deleted);
  if (fresh) return;
  at->second.first = std::min(at->second.first, deleted.first);
  at->second.last = std::max(at->second.last, deleted.last);
  at->second.count += deleted.count;
}

std::map<raft::GroupId, DeletedEntries> RecordFilter::take_deleted() {
  std::lock_guard lock(mutex_);
  return std::exchange(deleted_, {});
}

std::uint64_t RecordFilter::deleted() const {
  std::lock_guard lock(mutex_);
  std::uint64_t count = 0;
  for (const auto& [group, deleted] : deleted_)
    count += deleted.count;
  return count;
}

void RecordFilter::note_retained(raft::GroupId group, std::int64_t bytes) {
  const std::lock_guard lock(mutex_);
  retained_[group] += bytes;
}

std::uint64_t RecordFilter::retained(std::span<const raft::GroupId> groups) const {
  const std::lock_guard lock(mutex_);
  std::int64_t bytes = 0;
  for (const raft::GroupId group : groups)
    if (const auto at = retained_.find(group); at != retained_.end()) bytes += at->second;
  return static_cast<std::uint64_t>(bytes);
}

void RecordFilter::prepare() {
  std::lock_guard lock(mutex_);
  forgotten_.clear();
}

void RecordFilter::start(std::map<raft::GroupId, Trimming> trimmings) {
  std::lock_guard lock(mutex_);
  trimmings_ = std::move(trimmings);
  for (raft::GroupId group : forgotten_)
    trimmings_.erase(group);
}

void RecordFilter::stop() {
  start({});
}

void RecordFilter::forget(raft::GroupId group) {
  std::lock_guard lock(mutex_);
  trimmings_.erase(group);
  forgotten_.insert(group);
}

std::unique_ptr<rocksdb::CompactionFilter> RecordFilter::CreateCompactionFilter(
    const rocksdb::CompactionFilter::Context& context) {
  std::lock_guard lock(mutex_);
  if (trimmings_.empty() || !context.is_manual_compaction) return nullptr;
  return std::make_unique<RecordTrimming>(*this);
}

std::shared_ptr<const RecordTrimmer> RecordFilter::trimmer_for(std::string_view key,
                                                               raft::Index& index) const {
  const auto parsed = parse_log_key(key);
  if (!parsed) return nullptr;
  index = parsed->index;
  std::lock_guard lock(mutex_);
  const auto at = trimmings_.find(parsed->group);
  return at != trimmings_.end() && index < at->second.end ? at->second.trimmer : nullptr;
}

}  // namespace warren::storage
