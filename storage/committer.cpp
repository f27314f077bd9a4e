#include "storage/committer.h"

#include <rocksdb/db.h>
#include <rocksdb/write_batch.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "storage/check.h"

namespace warren::storage {

namespace {

// How long what nobody waits for may wait for somebody else's sync.
constexpr std::chrono::milliseconds patience{200};
// A batch up to this size reuses the memory of the last one, which is still in the CPU's cache.
constexpr std::size_t reused_batch_bytes = 2u << 20;

// Entries that compress very well would stay in the write-ahead log for gigabytes of messages. The
// scrub does not check them there, and damage would cost the whole store instead of one entry.
class EarlyFlush {
 public:
  void on_write(Database& database, const std::deque<Commit>& commits, std::size_t stored_bytes) {
    for (const Commit& commit : commits)
      uncompressed_ += commit.bytes;
    stored_ += stored_bytes;
    if (uncompressed_ < 3 * memtable_bytes_) return;
    if (stored_ < memtable_bytes_ / 2) {
      rocksdb::FlushOptions options;
      options.wait = false;
      options.allow_write_stall = true;
      // If it fails, the next write reports the reason.
      database.db()
          .Flush(options, {database.log(), database.state(), database.identity()})
          .PermitUncheckedError();
    }
    uncompressed_ = stored_ = 0;
  }

 private:
  const std::size_t memtable_bytes_ = DatabaseOptions().memtable_bytes;
  std::size_t uncompressed_ = 0, stored_ = 0;
};

}  // namespace

Committer::Committer(Database& database, std::size_t batch_bytes)
    : database_(database), batch_bytes_(batch_bytes), thread_([this] { run(); }) {}

Committer::~Committer() {
  {
    std::lock_guard lock(mutex_);
    stop_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void Committer::submit(Commit commit) {
  bool wake = false;
  {
    std::lock_guard lock(mutex_);
    STORAGE_CHECK(!stop_, "a commit came after the end");
    wake = queue_.empty() || (commit.urgent && !urgent_);
    queued_bytes_ += commit.bytes;
    urgent_ = urgent_ || commit.urgent || queued_bytes_ >= batch_bytes_;
    queue_.push_back(std::move(commit));
    wake = wake || urgent_;
  }
  if (wake) wake_.notify_one();
}

void Committer::flush() {
  std::unique_lock lock(mutex_);
  urgent_ = urgent_ || !queue_.empty();
  wake_.notify_one();
  idle_.wait(lock, [this] { return queue_.empty() && !writing_; });
}

std::chrono::steady_clock::duration Committer::write_age() {
  std::lock_guard lock(mutex_);
  if (!writing_) return {};
  return std::chrono::steady_clock::now() - writing_since_;
}

void Committer::watch(std::function<void(const WrittenBatch&)> watcher) {
  std::lock_guard lock(mutex_);
  watcher_ = std::move(watcher);
}

void Committer::run() {
  EarlyFlush early_flush;
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return stop_ || !queue_.empty(); });
    if (queue_.empty()) return;
    if (!urgent_) wake_.wait_for(lock, patience, [this] { return stop_ || urgent_; });
    std::deque<Commit> commits = take();
    writing_ = true;
    writing_since_ = std::chrono::steady_clock::now();
    lock.unlock();
    const WrittenBatch written = write(commits);
    for (Commit& commit : commits)
      if (commit.done) commit.done();
    early_flush.on_write(database_, commits, written.bytes);
    commits.clear();
    lock.lock();
    writing_ = false;
    if (watcher_) watcher_(written);
    if (queue_.empty()) idle_.notify_all();
  }
}

// A prefix of the queue: whatever came first is durable first.
std::deque<Commit> Committer::take() {
  std::deque<Commit> commits;
  std::size_t bytes = 0;
  while (!queue_.empty() && (commits.empty() || bytes + queue_.front().bytes <= batch_bytes_)) {
    bytes += queue_.front().bytes;
    commits.push_back(std::move(queue_.front()));
    queue_.pop_front();
  }
  queued_bytes_ -= bytes;
  // What is left was queued behind an urgent one or beyond the bound: at once.
  urgent_ = !queue_.empty();
  return commits;
}

WrittenBatch Committer::write(std::deque<Commit>& commits) {
  std::size_t bytes = 64, entries = 0;
  for (const Commit& commit : commits) {
    bytes += commit.bytes + 64;
    entries += commit.entries;
  }
  thread_local rocksdb::WriteBatch batch(reused_batch_bytes);
  if (bytes > reused_batch_bytes) batch = rocksdb::WriteBatch(bytes);
  for (Commit& commit : commits)
    commit.fill(batch);
  rocksdb::WriteOptions options;
  options.sync = true;
  const auto begun = std::chrono::steady_clock::now();
  const rocksdb::Status status = database_.db().Write(options, &batch);
  STORAGE_CHECK(status.ok(), "cannot write to " + database_.directory() + ": " + status.ToString() +
                                 ". Confirmed messages are on disk; unconfirmed ones may be lost. "
                                 "Check the disk, then restart the node");
  database_.mark_synced();
  const WrittenBatch written{entries, batch.GetDataSize(),
                             std::chrono::steady_clock::now() - begun};
  if (std::max(bytes, written.bytes) > reused_batch_bytes)
    batch = rocksdb::WriteBatch(reused_batch_bytes);
  batch.Clear();
  return written;
}

}  // namespace warren::storage
