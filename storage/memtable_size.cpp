#include "storage/memtable_size.h"

#include <rocksdb/db.h>

#include <atomic>
#include <mutex>
#include <string>

namespace warren::storage {

struct MemtableSize::State {
  std::atomic<bool> wanted = false;
  std::mutex mutex;
  bool applied = false;

  void apply(Database& database) {
    constexpr std::size_t factor = 8;
    const std::lock_guard lock(mutex);
    if (applied == wanted) return;
    applied = !applied;
    for (rocksdb::ColumnFamilyHandle* family : {database.log(), database.state()}) {
      const std::size_t old_bytes = database.db().GetOptions(family).write_buffer_size;
      const std::size_t bytes = applied ? old_bytes / factor : old_bytes * factor;
      // The size changes even if the options file cannot be written. Nothing reads that file.
      database.db()
          .SetOptions(family, {{"write_buffer_size", std::to_string(bytes)}})
          .PermitUncheckedError();
    }
  }
};

MemtableSize::MemtableSize(ReadPool& pool) : pool_(pool), state_(std::make_shared<State>()) {}

bool MemtableSize::is_reduced() const {
  return state_->wanted;
}

void MemtableSize::set_reduced(bool reduced) {
  if (state_->wanted.exchange(reduced) == reduced) return;
  pool_.submit([state = state_](Database& database) { state->apply(database); });
}

}  // namespace warren::storage
