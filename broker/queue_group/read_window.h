// ReadWindow: how many entries of one group may be read from the disk at once. An entry's size is
// unknown until it has been read, and may be a MiB or more, so the window is narrow by default. It
// is wide while the entries are small, because a slow disk then needs many reads in flight. Pure.
#pragma once

#include <cstddef>

namespace warren::queue_group {

class ReadWindow {
 public:
  void on_read(std::size_t entry_bytes) {
    small_in_a_row_ = entry_bytes <= max_small_bytes ? small_in_a_row_ + 1 : 0;
  }
  std::size_t size(std::size_t narrow) const {
    return small_in_a_row_ >= widens_after ? wide_factor * narrow : narrow;
  }

 private:
  static constexpr std::size_t max_small_bytes = 64u << 10, widens_after = 32, wide_factor = 4;

  std::size_t small_in_a_row_ = 0;
};

}  // namespace warren::queue_group
