// ExternalSort: sorts any number of items in a few MiB of memory. It writes sorted runs to a
// scratch file, and merges them while they are visited. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <queue>
#include <type_traits>
#include <utility>
#include <vector>

#include "broker/ctl/backup/files.h"

namespace warren::ctl::backup {

template <typename Item>
class ExternalSort {
  static_assert(std::has_unique_object_representations_v<Item>, "items are written as bytes");

 public:
  explicit ExternalSort(Path directory, std::size_t run_items = (4u << 20) / sizeof(Item))
      : directory_(std::move(directory)), run_items_(run_items) {}

  Checked<> add(const Item& item) {
    unwritten_.push_back(item);
    return unwritten_.size() < run_items_ ? Checked<>() : write_run();
  }

  // Calls `Checked<> visit(const Item&)` in ascending order, and stops at its first failure. It
  // can be repeated. REQUIRES: no item is added afterwards.
  template <typename Visit>
  Checked<> for_each(Visit&& visit) {
    if (auto done = write_run(); !done) return done;
    unwritten_.shrink_to_fit();
    std::vector<Run> runs;
    for (std::uint64_t first = 0; first < size_; first += run_items_)
      runs.push_back({first, std::min<std::uint64_t>(first + run_items_, size_)});
    const auto is_later = [](const Run* a, const Run* b) { return b->front() < a->front(); };
    std::priority_queue<Run*, std::vector<Run*>, decltype(is_later)> heap(is_later);
    for (Run& run : runs) {
      if (auto done = refill(run, runs.size()); !done) return done;
      heap.push(&run);
    }
    while (!heap.empty()) {
      Run& run = *heap.top();
      heap.pop();
      if (auto done = visit(run.front()); !done) return done;
      if (++run.visited == run.items.size()) {
        if (run.next == run.end) continue;
        if (auto done = refill(run, runs.size()); !done) return done;
      }
      heap.push(&run);
    }
    return {};
  }

 private:
  struct Run {
    std::uint64_t next = 0, end = 0;  // the items that are still in the file
    std::vector<Item> items{};
    std::size_t visited = 0;
    const Item& front() const { return items[visited]; }
  };

  Checked<> write_run() {
    if (unwritten_.empty()) return {};
    if (!file_) {
      auto opened = File::open_scratch(directory_);
      if (!opened) return std::unexpected(opened.error());
      file_.emplace(*std::move(opened));
    }
    if (!std::is_sorted(unwritten_.begin(), unwritten_.end()))
      std::sort(unwritten_.begin(), unwritten_.end());
    size_ += unwritten_.size();
    const Checked<> written = file_->write(
        {reinterpret_cast<const char*>(unwritten_.data()), unwritten_.size() * sizeof(Item)});
    unwritten_.clear();
    return written;
  }

  // All runs together get the memory that one took to sort.
  Checked<> refill(Run& run, std::size_t runs) const {
    const std::size_t share = std::max<std::size_t>(run_items_ / runs, 1);
    run.items.resize(std::min<std::uint64_t>(share, run.end - run.next));
    run.visited = 0;
    const std::uint64_t first = std::exchange(run.next, run.next + run.items.size());
    return file_->read(first * sizeof(Item), {reinterpret_cast<char*>(run.items.data()),
                                              run.items.size() * sizeof(Item)});
  }

  const Path directory_;
  const std::size_t run_items_;
  std::vector<Item> unwritten_;
  std::optional<File> file_;
  std::uint64_t size_ = 0;  // items in the file
};

}  // namespace warren::ctl::backup
