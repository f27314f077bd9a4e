// ReadPool: two threads that read entries from RocksDB for the reactors. Owned by the node; submit
// from any thread.
#pragma once

#include <chrono>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "raft/types.h"
#include "storage/database.h"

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
  explicit ReadPool(Database& database, unsigned threads = 2);
  ~ReadPool();  // finishes what is queued
  void submit(std::function<void(Database&)> job);
  // How long the oldest read of the store has made no progress, whether it runs here or on another
  // thread; 0: none is under way. Seconds mean a disk whose reads hang. Any thread.
  std::chrono::steady_clock::duration read_age() const;

 private:
  void run();

  Database& database_;
  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<std::function<void(Database&)>> jobs_;
  bool stop_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace warren::storage
