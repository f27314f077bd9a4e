// MarkedKeys: a bounded set of keys, each of which stays marked until a counter has reached its
// number. It may report a key that was not marked, but never misses one. Pure.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>

namespace warren::catalog_group {

template <typename Number>
class MarkedKeys {
 public:
  // About 1 MiB. Beyond this, all keys count as marked.
  static constexpr std::size_t max_keys = 16'384;

  void mark(std::uint64_t key, Number until) {
    if (until <= std::max(reached_, all_until_)) return;
    if (marks_.size() == max_keys) return mark_all(until);
    marks_.push_back({until, key});
    keys_.insert(key);
  }
  void mark_all(Number until) { all_until_ = std::max(all_until_, until); }
  void reach(Number number) {
    reached_ = std::max(reached_, number);
    for (; !marks_.empty() && marks_.front().until <= reached_; marks_.pop_front())
      keys_.erase(keys_.find(marks_.front().key));
  }

  bool is_marked(std::uint64_t key) const { return all_until_ > reached_ || keys_.contains(key); }
  Number reached() const { return reached_; }

 private:
  struct Mark {
    Number until;
    std::uint64_t key;
  };

  Number reached_{}, all_until_{};
  std::multiset<std::uint64_t> keys_;
  std::deque<Mark> marks_;
};

}  // namespace warren::catalog_group
