// LruMap: a map of bounded size that drops the least recently used entry. Pure: one thread at a
// time.
#pragma once

#include <cstddef>
#include <list>
#include <map>
#include <utility>

#include "broker/auth_backends/fingerprint.h"

namespace warren::auth_backends {

template <typename Value>
class LruMap {
 public:
  explicit LruMap(std::size_t capacity) : capacity_(capacity) {}
  LruMap(const LruMap&) = delete;
  LruMap& operator=(const LruMap&) = delete;

  // Null if it is absent.
  Value* find(const Fingerprint& key) {
    const auto found = index_.find(key);
    if (found == index_.end()) return nullptr;
    entries_.splice(entries_.end(), entries_, found->second);
    return &found->second->second;
  }

  Value& find_or_add(const Fingerprint& key) {
    if (Value* known = find(key)) return *known;
    if (index_.size() == capacity_) erase(entries_.front().first);
    index_.emplace(key, entries_.emplace(entries_.end(), key, Value()));
    return entries_.back().second;
  }

  void erase(const Fingerprint& key) {
    if (const auto node = index_.extract(key)) entries_.erase(node.mapped());
  }

  void clear() {
    index_.clear();
    entries_.clear();
  }

  std::size_t size() const { return index_.size(); }

 private:
  using Entries = std::list<std::pair<Fingerprint, Value>>;

  const std::size_t capacity_;
  Entries entries_;  // the least recently used first
  std::map<Fingerprint, typename Entries::iterator> index_;
};

}  // namespace warren::auth_backends
