// StoreDisk: the disk under this node's store. Sizes the store for it, says how much of it must
// stay free, and tells the operator when it is full and the store waits for room
// (storage/disk_room.h). Owned by Node; outlives the store. Any thread but where said.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "broker/config/settings.h"
#include "storage/database.h"
#include "storage/disk_needs.h"
#include "storage/disk_room.h"

namespace warren {

// disk_free_limit as it holds: not less than what the store needs. Says so where it raises one.
config::Settings with_disk_limit(config::Settings settings);

class StoreDisk {
 public:
  // `directory`: the store's, there already. `stopping`: the process was told to end.
  StoreDisk(const std::string& directory, const std::atomic<bool>& stopping);

  // What `given` leaves open, for this disk.
  storage::DatabaseOptions sized(storage::DatabaseOptions given);
  bool is_waited_for() { return room_->waits(); }
  // No disk_free_limit is lower: the store needs so much to be able to give room back.
  std::uint64_t least_free() const { return needs_.free_bytes; }
  // How far free space must rise above the limit to end the alarm: more than the store's own logs
  // come and go by.
  std::uint64_t swing() const { return needs_.wal_bytes; }

  // A store that waits for room keeps the process alive while it serves, and from `closing` on no
  // longer: what waits was promised to nobody.
  void serving() { phase_ = Phase::serving; }
  void closing() { phase_ = Phase::closing; }

 private:
  enum class Phase : std::uint8_t { opening, serving, closing };
  void on_wait(std::chrono::milliseconds waited);
  void on_room();

  const std::string directory_;
  const std::atomic<bool>& stopping_;
  const storage::DiskNeeds needs_;
  std::atomic<Phase> phase_ = Phase::opening;
  std::atomic<std::int64_t> tell_at_ms_;  // of waiting
  std::unique_ptr<storage::DiskRoom> room_;
};

}  // namespace warren
