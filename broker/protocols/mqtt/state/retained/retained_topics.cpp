#include "broker/protocols/mqtt/state/retained/retained_topics.h"

#include <absl/container/btree_set.h>

#include <algorithm>
#include <new>

namespace warren::mqtt {

struct RetainedTopics::Indexes {
  static constexpr std::uint64_t max_deadline = (std::uint64_t{1} << 48) - 1;

  // The name follows in the same allocation.
  struct Item {
    Ordinal ordinal;
    std::uint64_t deadline : 48;
    std::uint64_t size : 16;

    static Item* allocate(std::string_view text) {
      auto* item = new (::operator new(sizeof(Item) + text.size())) Item();
      item->size = static_cast<std::uint16_t>(text.size());
      std::ranges::copy(text, reinterpret_cast<char*>(item + 1));
      return item;
    }
    std::string_view name() const { return {reinterpret_cast<const char*>(this + 1), size}; }
    RetainedTopic topic() const { return {name(), ordinal, Stamp(deadline)}; }
  };
  struct ByName {
    using is_transparent = void;
    static std::string_view key(const Item* item) { return item->name(); }
    static std::string_view key(std::string_view name) { return name; }
    bool operator()(const auto& a, const auto& b) const { return key(a) < key(b); }
  };
  struct ByOrdinal {
    using is_transparent = void;
    static Ordinal key(const Item* item) { return item->ordinal; }
    static Ordinal key(Ordinal ordinal) { return ordinal; }
    bool operator()(const auto& a, const auto& b) const { return key(a) < key(b); }
  };
  struct ByDeadline {
    bool operator()(const Item* a, const Item* b) const {
      return a->deadline != b->deadline ? a->deadline < b->deadline : a->ordinal < b->ordinal;
    }
  };

  // Removes the item from the indexes that depend on its message.
  Ordinal unlink(Item* item) {
    by_ordinal.erase(by_ordinal.find(item));
    if (item->deadline != 0) by_deadline.erase(by_deadline.find(item));
    return item->ordinal;
  }

  absl::btree_set<Item*, ByName> by_name;  // owns the items
  absl::btree_set<Item*, ByOrdinal> by_ordinal;
  absl::btree_set<Item*, ByDeadline> by_deadline;  // only items that expire
};

RetainedTopics::RetainedTopics() : indexes_(std::make_unique<Indexes>()) {}

RetainedTopics::~RetainedTopics() {
  for (Indexes::Item* item : indexes_->by_name)
    ::operator delete(item);
}

std::optional<Ordinal> RetainedTopics::put(const RetainedTopic& topic) {
  std::optional<Ordinal> replaced;
  auto at = indexes_->by_name.lower_bound(topic.name);
  if (at != indexes_->by_name.end() && (*at)->name() == topic.name) {
    replaced = indexes_->unlink(*at);
  } else {
    at = indexes_->by_name.insert(at, Indexes::Item::allocate(topic.name));
    name_bytes_ += topic.name.size();
  }
  Indexes::Item* item = *at;
  item->ordinal = topic.ordinal;
  item->deadline = std::min(topic.deadline.value, Indexes::max_deadline);
  indexes_->by_ordinal.insert(indexes_->by_ordinal.end(), item);
  if (topic.deadline) indexes_->by_deadline.insert(item);
  return replaced;
}

std::optional<Ordinal> RetainedTopics::erase(std::string_view name) {
  const auto at = indexes_->by_name.find(name);
  if (at == indexes_->by_name.end()) return std::nullopt;
  Indexes::Item* item = *at;
  const Ordinal ordinal = indexes_->unlink(item);
  indexes_->by_name.erase(at);
  name_bytes_ -= name.size();
  ::operator delete(item);
  return ordinal;
}

bool RetainedTopics::contains(std::string_view name) const {
  return indexes_->by_name.contains(name);
}

std::optional<RetainedTopic> RetainedTopics::find(Ordinal ordinal) const {
  const auto at = indexes_->by_ordinal.find(ordinal);
  if (at == indexes_->by_ordinal.end()) return std::nullopt;
  return (*at)->topic();
}

std::optional<RetainedTopic> RetainedTopics::next_to_expire() const {
  if (indexes_->by_deadline.empty()) return std::nullopt;
  return (*indexes_->by_deadline.begin())->topic();
}

void RetainedTopics::visit_by_name(std::string_view from, const Visit& visit) const {
  auto at = indexes_->by_name.lower_bound(from);
  while (at != indexes_->by_name.end() && visit((*at)->topic()))
    ++at;
}

void RetainedTopics::visit_by_ordinal(Ordinal from, const Visit& visit) const {
  auto at = indexes_->by_ordinal.lower_bound(from);
  while (at != indexes_->by_ordinal.end() && visit((*at)->topic()))
    ++at;
}

std::uint64_t RetainedTopics::size() const {
  return indexes_->by_name.size();
}

std::size_t RetainedTopics::memory_bytes() const {
  constexpr std::size_t rounding = 8, index_slot = 12;  // averages
  return name_bytes_ + size() * (sizeof(Indexes::Item) + rounding + 2 * index_slot) +
         indexes_->by_deadline.size() * index_slot;
}

}  // namespace warren::mqtt
