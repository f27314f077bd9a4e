#include "broker/routing/topic_trie.h"

#include <algorithm>
#include <optional>
#include <string>

namespace warren::routing {

using NodePointer = std::shared_ptr<const TopicTrie::Node>;

struct TopicTrie::Node {
  struct ByWord {
    using Key = std::string_view;
    static Key key(const Node& node) { return node.word; }
    static std::uint64_t hash(const Key& key) { return hash_octets(key); }
  };

  // Most nodes have no wildcard child and at most one binding, and so need none of this.
  struct Extras {
    TargetSet targets;
    NodePointer star;
    NodePointer hash;
  };

  std::string word;    // leads from the parent to this node
  QueueId only_queue;  // if set, the node has exactly one binding and `targets` is empty
  PersistentMap<Node, ByWord> words;
  std::shared_ptr<const Extras> extras;  // null instead of empty

  bool empty() const { return !only_queue && !extras && words.empty(); }
  const Node* star() const { return extras ? extras->star.get() : nullptr; }
  const Node* hash() const { return extras ? extras->hash.get() : nullptr; }
  void append_to(Matched& matched) const {
    if (only_queue)
      matched.queues.push_back(only_queue);
    else if (extras)
      extras->targets.append_to(matched);
  }
};

namespace {

using Node = TopicTrie::Node;

// The words of a key between its separators. The empty key has none.
class Words {
 public:
  Words(std::string_view key, TopicSyntax syntax)
      : rest_(key), more_(!key.empty()), separator_(syntax == TopicSyntax::mqtt ? '/' : '.') {}
  std::string_view star() const { return separator_ == '/' ? "+" : "*"; }
  std::optional<std::string_view> next() {
    if (!more_) return std::nullopt;
    const std::size_t dot = rest_.find(separator_);
    const std::string_view word = rest_.substr(0, dot);
    more_ = dot != std::string_view::npos;
    if (more_) rest_.remove_prefix(dot + 1);
    return word;
  }

 private:
  std::string_view rest_;
  bool more_;
  char separator_;
};

template <typename Change>
void change_extras(Node& node, const Change& change) {
  auto copy =
      node.extras ? std::make_shared<Node::Extras>(*node.extras) : std::make_shared<Node::Extras>();
  change(*copy);
  if (copy->targets.empty() && !copy->star && !copy->hash) copy.reset();
  node.extras = std::move(copy);
}

void add_target(Node& node, const Target& target) {
  const bool is_first = !node.only_queue && (!node.extras || node.extras->targets.empty());
  if (is_first && target.queue) {
    node.only_queue = target.queue;
    return;
  }
  change_extras(node, [&](Node::Extras& extras) {
    if (node.only_queue) extras.targets.add({node.only_queue, ""});
    extras.targets.add(target);
  });
  node.only_queue = QueueId();
}

void remove_target(Node& node, const Target& target) {
  if (!node.only_queue)
    change_extras(node, [&](Node::Extras& extras) { extras.targets.remove(target); });
  else if (node.only_queue == target.queue)
    node.only_queue = QueueId();
}

const Node* child_of(const Node& node, std::string_view word, std::string_view star) {
  if (word == star) return node.star();
  if (word == "#") return node.hash();
  return node.words.find(word);
}

void set_child(Node& node, std::string_view word, std::string_view star, NodePointer child) {
  if (word == star) {
    change_extras(node, [&](Node::Extras& extras) { extras.star = std::move(child); });
  } else if (word == "#") {
    change_extras(node, [&](Node::Extras& extras) { extras.hash = std::move(child); });
  } else if (child) {
    node.words.put(std::move(child));
  } else {
    node.words.erase(word);
  }
}

// `change` is applied to the node at the end of the words. A node left without anything is null.
template <typename Change>
NodePointer changed(const Node* node, std::string_view node_word, Words words,
                    const Change& change) {
  auto copy = node ? std::make_shared<Node>(*node) : std::make_shared<Node>();
  copy->word = node_word;
  if (auto word = words.next()) {
    const Node* child = child_of(*copy, *word, words.star());
    set_child(*copy, *word, words.star(), changed(child, *word, words, change));
  } else {
    change(*copy);
  }
  return copy->empty() ? nullptr : copy;
}

// The nodes that the words read so far lead to. A `#` node, once reached, stays reached, and so is
// kept apart and entered once; any other node is reached at most once a word.
class Walk {
 public:
  explicit Walk(const Node& root) { enter({&root, false}); }

  void read(std::string_view word) {
    previous_.swap(now_);
    now_.clear();
    const std::size_t hashes = hashes_.size();
    for (const Live& live : previous_)
      step(*live.node, live.under_hash, word);
    for (std::size_t i = 0; i < hashes; ++i)
      step(*hashes_[i], true, word);
  }
  void append_to(Matched& matched) const {
    for (const Live& live : now_)
      live.node->append_to(matched);
    for (const Node* node : hashes_)
      node->append_to(matched);
  }

 private:
  struct Live {
    const Node* node;
    bool under_hash;  // may be reached again by a later word
  };
  using LiveList = boost::container::small_vector<Live, 16>;

  void step(const Node& node, bool under_hash, std::string_view word) {
    if (const Node* child = node.words.find(word)) enter({child, under_hash});
    if (const Node* star = node.star()) enter({star, under_hash});
  }
  void enter(Live live) {
    now_.push_back(live);
    const Node* hash = live.node->hash();
    while (hash != nullptr && !(live.under_hash && is_reached(hash))) {
      hashes_.push_back(hash);
      hash = hash->hash();
    }
  }
  bool is_reached(const Node* hash) const {
    return std::find(hashes_.begin(), hashes_.end(), hash) != hashes_.end();
  }

  LiveList now_, previous_;
  boost::container::small_vector<const Node*, 16> hashes_;
};

}  // namespace

void TopicTrie::add(std::string_view pattern, const Target& target, TopicSyntax syntax) {
  root_ = changed(root_.get(), "", Words(pattern, syntax),
                  [&](Node& node) { add_target(node, target); });
}

void TopicTrie::remove(std::string_view pattern, const Target& target, TopicSyntax syntax) {
  if (!root_) return;
  root_ = changed(root_.get(), "", Words(pattern, syntax),
                  [&](Node& node) { remove_target(node, target); });
}

void TopicTrie::match(std::string_view key, Matched& matched, TopicSyntax syntax) const {
  if (!root_) return;
  Words words(key, syntax);
  const Node* start = root_.get();
  if (syntax == TopicSyntax::mqtt && key.starts_with('$')) {
    start = start->words.find(words.next().value());
    if (start == nullptr) return;
  }
  Walk walk(*start);
  while (auto word = words.next())
    walk.read(*word);
  walk.append_to(matched);
}

}  // namespace warren::routing
