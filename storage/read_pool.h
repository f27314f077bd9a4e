// ReadPool: the threads that read entries from RocksDB for the reactors. Two are enough while reads
// come from memory. While reads wait for the disk, it starts more and divides each request among
// them. Owned by the node; submit from any thread.
#pragma once

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"
#include "storage/keys.h"
#include "storage/thread/thread.h"

namespace warren::storage {

// Neither entry nor error: there is none with this index.
struct ReadEntry {
  raft::Index index;
  std::optional<raft::Entry> entry;
  std::string error;  // a bad record, which may be fetched from another member
  // With EntryData::lent, these may replace the entry's data.
  std::shared_ptr<const void> lender{};
  std::string_view lent_data{};
};

// A large entry that is lent stays in the buffer into which RocksDB has read it.
enum class EntryData : bool { copied, lent };

class ReadPool {
 public:
  using Job = std::function<void(Database&)>;
  using ReadsDone = std::function<void(std::vector<ReadEntry>)>;

  // The limit on threads for the setting `warren.reader_threads`, in which 0 means the default.
  static unsigned thread_limit(std::size_t setting, std::size_t reactors);

  explicit ReadPool(Database& database, unsigned max_threads = 2);
  ~ReadPool();  // finishes what is queued

  void submit(Job job);
  // Calls `done` on one of the threads, with the entries in the order of the keys.
  void submit_reads(std::vector<LogKey> keys, EntryData data, ReadsDone done);
  // For work that no client waits for. Such jobs occupy at most half of the threads, and a thread
  // that becomes free takes an ordinary job first.
  void submit_background(Job job);
  // Returns the entries in the order of the keys. It blocks, so the caller is neither a reactor nor
  // a thread of the pool. The caller reads too, so it cannot starve.
  std::vector<ReadEntry> read_in_background(std::span<const LogKey> keys);

  // How long the oldest read of the store has made no progress, whether it runs here or on another
  // thread; 0: none is under way. Seconds mean a disk whose reads hang. Any thread.
  std::chrono::steady_clock::duration read_age() const;

 private:
  struct Request;
  struct JobQueue {
    std::deque<Job> waiting;
    unsigned running = 0;
  };

  void enqueue(JobQueue& queue, Job job);
  void work_on(const std::shared_ptr<Request>& request);
  void divide(const std::shared_ptr<Request>& request, std::size_t unread);
  ReadEntry read_timed(const LogKey& key, EntryData data);
  bool is_disk_slow() const;
  unsigned limit_of(const JobQueue& queue) const;
  void run(bool is_permanent);
  // These require the lock.
  bool add_thread(bool is_permanent);
  JobQueue* next_queue();
  std::size_t idle_threads() const;
  void run_next(JobQueue& queue, std::unique_lock<std::mutex>& lock);
  void retire(std::unique_lock<std::mutex>& lock);

  Database& database_;
  const unsigned max_threads_;
  std::atomic<int> slowness_{0};  // rises with each slow read, and falls with each fast one
  std::mutex mutex_;
  std::condition_variable wake_;
  JobQueue ordinary_, background_;
  bool stop_ = false;
  std::list<Thread> threads_;
  Thread retired_;                                        // the last that ended, to be joined
  std::chrono::steady_clock::time_point needed_until_{};  // when the additional threads end
};

}  // namespace warren::storage
