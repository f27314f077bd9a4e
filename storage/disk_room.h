// DiskRoom: what a store does on a disk that is full. It keeps a reserve beside the store; a write
// that finds no room takes it up, and waits for room once it is gone. RocksDB, which would stop for
// good at the first such error, never sees one. Compactions do not wait: they give back what they
// had written and are tried again, so that they never hold the last room. Owned by the node; any
// thread. Its environment is for one store.
//
// What waits: RocksDB's writing threads and the committer. Readers and reactors do not.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "storage/disk_reserve.h"

namespace rocksdb {
class Env;
}

namespace warren::storage {

struct DiskRoomOptions {
  std::string directory;  // of the store; there already
  std::uint64_t reserve_bytes = 0;
  // Compactions leave this much free; the reserve is made again where more is.
  std::uint64_t spare_bytes = 0;
  // Called by each thread that waits, every 50 ms: how long the longest has. May end the process,
  // as a crash may: what is half written is found whole or not at all.
  std::function<void(std::chrono::milliseconds)> on_wait = [](auto) {};
  std::function<void()> on_room = [] {};  // the last that waited goes on
  // The operating system's; tests have smaller disks.
  std::function<ssize_t(int, const void*, std::size_t, off_t)> write;
  std::function<int(int)> sync;
  std::function<std::uint64_t()> free_octets;
};

class DiskRoom {
 public:
  explicit DiskRoom(DiskRoomOptions options);
  ~DiskRoom();

  // For Database::open. The store ends before this does.
  rocksdb::Env& env() const { return *env_; }

  // Does any write wait for room? Never waits itself.
  bool waits() const { return waiting_ != 0; }
  std::uint64_t reserve_octets();
  std::uint64_t free_octets() const { return options_.free_octets(); }

  // One operation's want of room, from its first failure to its success.
  class Want {
   public:
    explicit Want(DiskRoom& room) : room_(room) {}
    ~Want();
    Want(const Want&) = delete;
    Want& operator=(const Want&) = delete;
    // Returns when another try may succeed, for `octets` more or some of them.
    void wait(std::uint64_t octets);

   private:
    DiskRoom& room_;
    bool waits_ = false;
  };

  ssize_t write(int file, const void* data, std::size_t size, off_t offset) const {
    return options_.write(file, data, size, offset);
  }
  int sync(int file) const { return options_.sync(file); }
  // May a table be written to this size? Only a large one that a compaction writes may not.
  bool has_room_for_table(std::uint64_t size) const;

 private:
  void keep_reserve();
  void refill();

  DiskRoomOptions options_;
  std::mutex mutex_;
  std::condition_variable stop_changed_;
  DiskReserve reserve_;
  std::atomic<unsigned> waiting_ = 0;  // changed with the mutex held
  std::chrono::steady_clock::time_point waiting_since_;
  bool stop_ = false;
  std::unique_ptr<rocksdb::Env> env_;
  std::thread keeper_;
};

}  // namespace warren::storage
