#include "broker/protocols/mqtt/state/retained/topic_search.h"

#include <algorithm>
#include <string>
#include <utility>

#include "broker/protocols/mqtt/codec/topic.h"

namespace warren::mqtt {

namespace {

constexpr std::size_t topic_seek_work = 8;

std::size_t work_to_compare(std::string_view name) {
  return 1 + name.size() / 128;
}

// The lowest name above all that start with `parent`, which is empty or ends with '/'.
std::optional<std::string> name_after_children(std::string_view parent) {
  if (parent.empty()) return std::nullopt;
  std::string name(parent);
  ++name.back();
  return name;
}

// Returns a higher name such that nothing in between matches, or nothing if no higher name does.
// REQUIRES: `name` does not match.
std::optional<std::string> next_candidate(std::string_view filter, std::string_view name) {
  for (std::size_t at = 0; at <= name.size();) {
    const std::string_view wanted = filter.substr(0, filter.find('/'));
    const std::string_view parent = name.substr(0, at), rest = name.substr(at);
    const std::string_view level = rest.substr(0, rest.find('/'));
    if (wanted == "#") break;
    if (wanted != "+" && wanted != level) {
      std::string candidate = std::string(parent).append(wanted);
      // Names such as "a-b" lie between "a" and its children.
      if (candidate < name) candidate += '/';
      if (name < candidate) return candidate;
      return name_after_children(parent);
    }
    at += level.size() + 1;
    if (wanted.size() == filter.size()) {
      if (at <= name.size()) return name_after_children(name.substr(0, at));
      break;
    }
    filter.remove_prefix(wanted.size() + 1);
  }
  return std::string(name) + '\0';
}

// Visits only the ranges of names that can match. Returns nothing if that is too much work.
std::optional<queue::IndexMatches> search_by_name(const RetainedTopics& topics,
                                                  const TopicSearch& search) {
  queue::IndexMatches found;
  std::size_t work = 0;
  std::optional<std::string> seek = "";
  const RetainedTopics::Visit visit = [&](const RetainedTopic& topic) {
    work += work_to_compare(topic.name);
    if (!topic_matches(search.filter, topic.name)) {
      seek = next_candidate(search.filter, topic.name);
      work += topic_seek_work;
      return false;
    }
    if (topic.ordinal >= search.from && !topic.has_expired(search.now))
      found.ordinals.push_back(topic.ordinal);
    return work < search.max_work;
  };
  while (const std::optional<std::string> from = std::exchange(seek, std::nullopt)) {
    topics.visit_by_name(*from, visit);
    if (work >= search.max_work) return std::nullopt;
  }
  std::ranges::sort(found.ordinals);
  if (found.ordinals.size() > search.max_matches) {
    found.next = found.ordinals[search.max_matches];
    found.ordinals.resize(search.max_matches);
  }
  return found;
}

queue::IndexMatches search_by_ordinal(const RetainedTopics& topics, const TopicSearch& search) {
  queue::IndexMatches found;
  std::size_t work = 0;
  topics.visit_by_ordinal(search.from, [&](const RetainedTopic& topic) {
    if (work >= search.max_work || found.ordinals.size() == search.max_matches) {
      found.next = topic.ordinal;
      return false;
    }
    work += work_to_compare(topic.name);
    if (topic_matches(search.filter, topic.name) && !topic.has_expired(search.now))
      found.ordinals.push_back(topic.ordinal);
    return true;
  });
  return found;
}

}  // namespace

queue::IndexMatches search_topics(const RetainedTopics& topics, const TopicSearch& search) {
  if (search.filter != "#")
    if (auto found = search_by_name(topics, search)) return *std::move(found);
  return search_by_ordinal(topics, search);
}

}  // namespace warren::mqtt
