#include "tests/simulation/checkers/transaction_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

namespace warren::simulation {

namespace {

// Of a body that went ahead: in an entry of its own, or with others' publishes.
bool is_part(std::string_view body) {
  return body.find(":part ") != std::string_view::npos;
}

}  // namespace

void TransactionChecker::on_commit(std::uint64_t number, Content content) {
  Commit& commit = commits_[number];
  for (const auto& [group, keys] : content.published) {
    commit.missing.insert(group);
    for (const Key& key : keys)
      published_by_[key] = number;
  }
  for (const Place& place : content.settled)
    settled_by_[place].push_back(number);
  commit.published = std::move(content.published);
  commit.settled = std::move(content.settled);
}

void TransactionChecker::on_entry(GroupId group, EntryIndex entry,
                                  const queue_group::EntryContents& contents) {
  if (published_by_.empty() || contents.only_parts || regrouped_.contains({group, entry})) return;
  std::map<std::uint64_t, std::set<Key>> found;
  for (const queue::Content& message : contents.messages)
    if (!message.dead_letter && !is_part(message.body))
      if (const auto by = published_by_.find(Key::parse(message.body)); by != published_by_.end())
        found[by->second].insert(by->first);
  for (const auto& [number, keys] : found) {
    Commit& commit = commits_[number];
    commit.missing.erase(group);
    if (const std::size_t all = commit.published[group].size(); keys.size() != all)
      world_.violation(
          fmt::format("group {}: entry {} has {} of the {} publishes of transaction {}", group,
                      entry, keys.size(), all, number));
  }
}

void TransactionChecker::on_refused(std::uint64_t number) {
  Commit& commit = commits_[number];
  commit.refused = true;
  for (const Place& place : commit.settled)
    if (gone_.contains(place)) check(place);
}

void TransactionChecker::on_committed(std::uint64_t number) {
  for (const Place& place : commits_[number].settled)
    if (const auto& [group, queue, message] = place; !settled_by_success_.insert(place).second)
      world_.violation(fmt::format("queue {}: {}.{} was settled by two committed transactions",
                                   queue, message.entry, message.slot));
}

void TransactionChecker::on_settled(const Place& place) {
  gone_.insert(place);
  check(place);
}

void TransactionChecker::check(const Place& place) {
  const auto& [group, queue, message] = place;
  const std::vector<std::uint64_t>& by = settled_by_[place];
  const bool rightly = std::ranges::any_of(by, [this](std::uint64_t number) {
    const Commit& commit = commits_[number];
    return commit.missing.empty() && !commit.refused;
  });
  if (rightly) return;
  world_.violation(
      fmt::format("queue {}: {}.{} went by transaction {}, whose publishes are not all "
                  "there",
                  queue, message.entry, message.slot, by.empty() ? 0 : by.back()));
}

}  // namespace warren::simulation
