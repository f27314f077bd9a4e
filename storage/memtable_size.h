// MemtableSize: shrinks the store's memtables to an eighth while the node is short of memory. At
// full size they can take 240 MiB together. Any thread.
#pragma once

#include <cstddef>
#include <memory>

#include "storage/read_pool.h"

namespace warren::storage {

class MemtableSize {
 public:
  // `pool` must outlive all calls of set_reduced().
  explicit MemtableSize(ReadPool& pool);

  // Returns at once. The pool applies the change, because RocksDB writes a file for it.
  void set_reduced(bool reduced);
  bool is_reduced() const;

 private:
  struct State;
  ReadPool& pool_;
  const std::shared_ptr<State> state_;
};

}  // namespace warren::storage
