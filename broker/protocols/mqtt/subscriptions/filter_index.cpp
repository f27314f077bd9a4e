#include "broker/protocols/mqtt/subscriptions/filter_index.h"

#include <algorithm>

#include "broker/routing/hash.h"

namespace warren::mqtt {

// The levels that are left of a name or a pattern.
class FilterIndex::Levels {
 public:
  Levels(std::string_view text, Syntax syntax)
      : rest_(text), separator_(syntax == Syntax::topic ? '/' : '.') {}

  bool empty() const { return is_empty_; }
  std::string_view take() {
    const std::size_t end = rest_.find(separator_);
    const std::string_view level = rest_.substr(0, end);
    is_empty_ = end == std::string_view::npos;
    if (!is_empty_) rest_.remove_prefix(end + 1);
    return level;
  }

 private:
  std::string_view rest_;
  char separator_;
  bool is_empty_ = false;
};

std::size_t FilterIndex::hash_of(const Node* parent, std::string_view level) {
  return routing::hash_octets(level, reinterpret_cast<std::uintptr_t>(parent));
}

const FilterIndex::Node* FilterIndex::child_of(const Node* parent, std::string_view level) const {
  const auto found = nodes_.find(Edge<std::string_view>{parent, level});
  return found == nodes_.end() ? nullptr : &found->second;
}

void FilterIndex::add(std::string_view pattern, const Subscription& subscription) {
  Levels levels(pattern, syntax_);
  Node* node = nullptr;
  do {
    node = &nodes_[Edge<std::string>{node, std::string(levels.take())}];
    ++node->patterns;
  } while (!levels.empty());
  node->subscriptions.push_back(&subscription);
}

void FilterIndex::remove(std::string_view pattern, const Subscription& subscription) {
  remove_below(nullptr, Levels(pattern, syntax_), subscription);
}

void FilterIndex::remove_below(const Node* parent, Levels levels,
                               const Subscription& subscription) {
  const auto found = nodes_.find(Edge<std::string_view>{parent, levels.take()});
  Node& node = found->second;
  if (levels.empty())
    node.subscriptions.erase(std::ranges::find(node.subscriptions, &subscription));
  else
    remove_below(&node, levels, subscription);
  if (--node.patterns == 0) nodes_.erase(found);
}

const Subscription* FilterIndex::find(std::string_view pattern) const {
  Levels levels(pattern, syntax_);
  const Node* node = child_of(nullptr, levels.take());
  while (node != nullptr && !levels.empty())
    node = child_of(node, levels.take());
  return node == nullptr || node->subscriptions.empty() ? nullptr : node->subscriptions.front();
}

void FilterIndex::match(std::string_view name, std::vector<const Subscription*>& matches) const {
  if (empty()) return;
  const bool is_reserved = syntax_ == Syntax::topic && name.starts_with('$');
  match_below(nullptr, Levels(name, syntax_), !is_reserved, matches);
}

void FilterIndex::match_below(const Node* parent, Levels levels, bool may_use_wildcard,
                              std::vector<const Subscription*>& matches) const {
  const auto append = [&matches](const Node* node) {
    if (node != nullptr)
      matches.insert(matches.end(), node->subscriptions.begin(), node->subscriptions.end());
  };
  if (may_use_wildcard) append(child_of(parent, "#"));
  if (levels.empty()) return append(parent);
  const std::string_view level = levels.take(), any = syntax_ == Syntax::topic ? "+" : "*";
  // A routing key can have a word that looks like a wildcard.
  if (level != any && level != "#")
    if (const Node* child = child_of(parent, level)) match_below(child, levels, true, matches);
  if (may_use_wildcard)
    if (const Node* child = child_of(parent, any)) match_below(child, levels, true, matches);
}

}  // namespace warren::mqtt
