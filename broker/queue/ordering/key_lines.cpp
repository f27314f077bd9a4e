#include "broker/queue/ordering/key_lines.h"

#include <algorithm>

namespace warren::queue {

namespace {

// The memory of a burst is returned, but what the usual prefetch counts need is kept.
constexpr std::size_t kept_lines = 4096;

}  // namespace

bool KeyLines::add(OrderKey key, Ordinal ordinal, const MessageList& messages) {
  const auto [found, is_new] = lines_.try_emplace(key.value);
  Line& line = found->second;
  if (is_new) {
    line.first = ordinal;
    firsts_.emplace(ordinal.value, First{key, !ended_.empty() && ended_.erase(key.value) > 0});
    return true;
  }
  // A limit may drop the waiting messages of a key that never advances.
  skip_missing(line, messages);
  line.waiting.push_back(ordinal);
  ++waiting_;
  return false;
}

void KeyLines::skip_missing(Line& line, const MessageList& messages) {
  for (; !line.waiting.empty() && !messages.contains(line.waiting.front()); --waiting_)
    line.waiting.pop_front();
}

std::optional<Ordinal> KeyLines::remove(Ordinal ordinal, const MessageList& messages,
                                        bool remembers) {
  if (!remembers && !ended_.empty()) ended_ = decltype(ended_)();
  const auto first = firsts_.find(ordinal.value);
  if (first == firsts_.end()) return std::nullopt;
  const OrderKey key = first->second.key;
  firsts_.erase(first);
  const auto found = lines_.find(key.value);
  Line& line = found->second;
  skip_missing(line, messages);
  if (line.waiting.empty()) {
    lines_.erase(found);
    if (remembers) ended_.insert(key.value);
    if (!remembers && lines_.empty() && lines_.bucket_count() > kept_lines) *this = KeyLines();
    return std::nullopt;
  }
  line.first = line.waiting.front();
  line.waiting.pop_front();
  --waiting_;
  firsts_.emplace(line.first.value, First{key, true});
  return line.first;
}

std::vector<Ordinal> KeyLines::remove_missing(const MessageList& messages) {
  std::vector<Ordinal> missing;
  for (auto& [key, line] : lines_) {
    skip_missing(line, messages);
    if (!messages.contains(line.first)) missing.push_back(line.first);
  }
  std::ranges::sort(missing);
  std::vector<Ordinal> successors;
  for (const Ordinal ordinal : missing)
    if (const auto next = remove(ordinal, messages, false)) successors.push_back(*next);
  return successors;
}

}  // namespace warren::queue
