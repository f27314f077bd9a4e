#include "broker/node/restore/store_writer.h"

#include <utility>

namespace warren {

namespace {

// The memory overhead of an entry or a part.
constexpr std::size_t restored_item_bytes = 128;

std::size_t memory_of(const std::vector<raft::Entry>& entries) {
  std::size_t bytes = 0;
  for (const raft::Entry& entry : entries)
    bytes += entry.bytes().size() + restored_item_bytes;
  return bytes;
}

}  // namespace

StoreWriter::StoreWriter(storage::Database& database, storage::Committer& committer,
                         storage::ReadPool& pool)
    : committer_(committer),
      log_(
          database, committer, pool, std::bind_front(&StoreWriter::post, this),
          [](std::uint64_t) {}, /*cache_bytes=*/0) {}

// The queued writes refer to this object, and an unfinished state adds one more.
StoreWriter::~StoreWriter() {
  groups_.clear();
  committer_.flush();
}

void StoreWriter::create(raft::GroupId group, raft::MemberId self) {
  log_.create(group, self);
  groups_.try_emplace(group);
}

storage::SnapshotInstall& StoreWriter::install_of(raft::GroupId group) {
  auto& install = groups_.at(group).install;
  if (!install) install = std::make_unique<storage::SnapshotInstall>(log_, group, raft::Index());
  return *install;
}

void StoreWriter::put_parts(raft::GroupId group, std::vector<storage::SnapshotPart> parts) {
  std::size_t bytes = 0;
  for (const storage::SnapshotPart& part : parts) {
    install_of(group).put_part(part.key, part.octets);
    bytes += part.key.size() + part.octets.size() + restored_item_bytes;
  }
  on_submitted(bytes);
}

void StoreWriter::put_stored(raft::GroupId group, std::vector<raft::Entry> entries) {
  if (entries.empty()) return;
  auto& stager = groups_.at(group).stager;
  if (!stager) stager = std::make_unique<storage::EntryStager>(log_, group, std::nullopt);
  stager->put(raft::Index(), entries, entries.back().index);
  on_submitted(memory_of(entries));
}

// The log accepts the next entry only once the state is durable.
void StoreWriter::commit_state(raft::GroupId group, const raft::SnapshotMeta& meta) {
  bool is_durable = false;
  install_of(group).commit(meta, [&is_durable] { is_durable = true; });
  run_tasks_until([&is_durable] { return is_durable; });
  groups_.at(group) = {.hard_state = {.term = meta.term, .commit = meta.index}};
}

void StoreWriter::append(raft::GroupId group, std::vector<raft::Entry> entries) {
  groups_.at(group).hard_state = {.term = entries.back().term, .commit = entries.back().index};
  const std::size_t bytes = memory_of(entries);
  std::vector<raft::GroupWrite> writes;
  writes.push_back({group, std::nullopt, std::move(entries)});
  log_.write(++writes_, std::move(writes));
  on_submitted(bytes);
}

// GroupLog may omit a hard state that differs little from the previous one, so each has only one.
void StoreWriter::finish() {
  std::vector<raft::GroupWrite> writes;
  for (const auto& [id, group] : groups_)
    writes.push_back({id, group.hard_state, {}});
  log_.write(++writes_, std::move(writes));
  committer_.flush();
}

// The Committer keeps the order, so an empty commit ends after everything that precedes it.
void StoreWriter::on_submitted(std::size_t bytes) {
  unwritten_bytes_ += bytes;
  committer_.submit(
      {.fill = [](rocksdb::WriteBatch&) {},
       .done = [this, bytes] { post([this, bytes] { unwritten_bytes_ -= bytes; }); }});
  run_tasks_until([this] { return unwritten_bytes_ <= window_bytes; });
}

void StoreWriter::post(std::function<void()> task) {
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  posted_.notify_one();
}

void StoreWriter::run_tasks_until(const std::function<bool()>& is_done) {
  do {
    std::unique_lock lock(mutex_);
    posted_.wait(lock, [&] { return !tasks_.empty() || is_done(); });
    const auto tasks = std::exchange(tasks_, {});
    lock.unlock();
    for (const auto& task : tasks)
      task();
  } while (!is_done());
}

}  // namespace warren
