// SequentialMap: a map for keys that are mostly inserted, found and erased in rising order, such as
// the messages that consumers hold. Those keys lie side by side in memory, and a lookup first tries
// the position of the previous one. Keys that arrive out of order go to a hash table.
// Pure: any thread, one at a time, even for lookups.
#pragma once

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <utility>
#include <vector>

#include "broker/base/lazy.h"

namespace warren {

template <typename Key, typename Value, typename Hash>
class SequentialMap {
 public:
  std::size_t size() const { return live_ + unordered_->size(); }
  bool empty() const { return size() == 0; }

  // Null if the key is absent. The pointer is valid until the next insert() or erase().
  const Value* find(const Key& key) const {
    if (const Slot* slot = find_slot(key); slot != nullptr && slot->is_live) return &slot->value;
    if (unordered_->empty()) return nullptr;
    const auto found = unordered_->find(key);
    return found == unordered_->end() ? nullptr : &found->second;
  }
  Value* find(const Key& key) { return const_cast<Value*>(std::as_const(*this).find(key)); }

  // Returns false, and changes nothing, if the key is present.
  bool insert(const Key& key, const Value& value) {
    if (slots_.empty() || slots_.back().key < key) {
      if (!unordered_->empty() && unordered_->contains(key)) return false;
      if (slots_.size() == slots_.capacity() && 4 * live_ < 3 * slots_.size()) compact();
      slots_.push_back({key, value, true});
      ++live_;
      return true;
    }
    return find(key) == nullptr && unordered_.edit().emplace(key, value).second;
  }

  // Returns false if the key is absent.
  bool erase(const Key& key) {
    auto* slot = const_cast<Slot*>(find_slot(key));
    if (slot != nullptr && slot->is_live) {
      slot->is_live = false;
      if (--live_ == 0 || slots_.size() > 2 * live_ + min_erased_slots) compact();
      return true;
    }
    if (!erase_key(unordered_, key)) return false;
    if (unordered_->empty() && unordered_->bucket_count() > kept_slots) unordered_.reset();
    return true;
  }

  // Calls visit(key, value) for each, by rising key. `visit` must not insert or erase.
  template <typename Visit>
  void for_each(Visit visit) const {
    std::vector<const std::pair<const Key, Value>*> others;
    for (const auto& other : *unordered_)
      others.push_back(&other);
    std::ranges::sort(others, [](const auto* a, const auto* b) { return a->first < b->first; });
    auto next = others.begin();
    for (const Slot& slot : slots_) {
      for (; next != others.end() && (*next)->first < slot.key; ++next)
        visit((*next)->first, (*next)->second);
      if (slot.is_live) visit(slot.key, slot.value);
    }
    for (; next != others.end(); ++next)
      visit((*next)->first, (*next)->second);
  }

 private:
  struct Slot {
    Key key;
    Value value;
    bool is_live = false;
  };
  static constexpr std::size_t min_erased_slots = 64;
  // The memory of a burst is returned, but what the usual prefetch counts need is kept.
  static constexpr std::size_t kept_slots = 4096;

  // Also finds a slot that was erased.
  const Slot* find_slot(const Key& key) const {
    for (const std::size_t at : {last_found_, last_found_ + 1})
      if (at < slots_.size() && slots_[at].key == key) return &slots_[last_found_ = at];
    const auto found = std::ranges::lower_bound(slots_, key, {}, &Slot::key);
    if (found == slots_.end() || found->key != key) return nullptr;
    last_found_ = static_cast<std::size_t>(found - slots_.begin());
    return &*found;
  }

  void compact() {
    std::erase_if(slots_, [](const Slot& slot) { return !slot.is_live; });
    last_found_ = 0;
    if (slots_.capacity() > std::max(kept_slots, 16 * live_)) slots_.shrink_to_fit();
  }

  std::vector<Slot> slots_;  // sorted by key
  std::size_t live_ = 0;
  mutable std::size_t last_found_ = 0;
  Lazy<boost::unordered_flat_map<Key, Value, Hash>> unordered_;
};

}  // namespace warren
