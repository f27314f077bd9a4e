// FilterIndex: finds the subscriptions whose patterns match a name. The work depends on the name's
// levels and on the patterns that match a prefix of it, not on the number of patterns. Owned by a
// SubscriptionTable; pure. MQTT 5 §4.7.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace warren::mqtt {

struct Subscription;

class FilterIndex {
 public:
  enum class Syntax : std::uint8_t { topic, routing_key };

  explicit FilterIndex(Syntax syntax) : syntax_(syntax) {}

  void add(std::string_view pattern, const Subscription& subscription);
  // REQUIRES: it was added with this pattern.
  void remove(std::string_view pattern, const Subscription& subscription);
  bool empty() const { return nodes_.empty(); }
  // The first subscription with exactly this pattern, or null.
  const Subscription* find(std::string_view pattern) const;
  // Appends each matching subscription once. '#' is a wildcard only as a pattern's last level.
  void match(std::string_view name, std::vector<const Subscription*>& matches) const;

 private:
  struct Node {
    std::size_t patterns = 0;  // that end here or below
    std::vector<const Subscription*> subscriptions;
  };
  template <typename Text>
  struct Edge {
    const Node* parent;  // null for a first level
    Text level;
  };
  struct EdgeHash {
    using is_transparent = void;
    template <typename Text>
    std::size_t operator()(const Edge<Text>& edge) const {
      return hash_of(edge.parent, edge.level);
    }
  };
  struct EdgeEqual {
    using is_transparent = void;
    bool operator()(const auto& a, const auto& b) const {
      return a.parent == b.parent && a.level == b.level;
    }
  };
  class Levels;

  static std::size_t hash_of(const Node* parent, std::string_view level);
  const Node* child_of(const Node* parent, std::string_view level) const;
  void remove_below(const Node* parent, Levels levels, const Subscription& subscription);
  void match_below(const Node* parent, Levels levels, bool may_use_wildcard,
                   std::vector<const Subscription*>& matches) const;

  const Syntax syntax_;
  // One table has the whole tree, so that a session with few patterns stays small.
  std::unordered_map<Edge<std::string>, Node, EdgeHash, EdgeEqual> nodes_;
};

}  // namespace warren::mqtt
