#include "tests/simulation/checkers/history_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "tests/simulation/clients/queue_kinds.h"

namespace warren::simulation {

void HistoryChecker::on_kept(QueueId queue, Ordinal ordinal, const Key& key) {
  Log& log = logs_[queue];
  log.places.try_emplace(key, ordinal);
  log.next = std::max(log.next, ordinal.next());
}

void HistoryChecker::on_bind(std::uint64_t number, QueueId queue) {
  Bind& bind = binds_[number];
  bind.queue = queue;
  Log& log = logs_[queue];
  // One that went in the entry that brought it was never among the last.
  for (const Key& key : log.confirmed)
    if (const auto place = log.places.find(key); place != log.places.end())
      bind.confirmed = std::max(bind.confirmed.value_or(Ordinal()), place->second);
}

void HistoryChecker::on_given(std::uint64_t number, const Key& key) {
  Bind& bind = binds_.at(number);
  const Log& log = logs_[bind.queue];
  const auto place = log.places.find(key);
  if (place == log.places.end())
    return world_.violation(fmt::format("history {}: {}:{} is given, and was never kept",
                                        bind.queue, key.publisher, key.sequence));
  if (!bind.given.empty() && place->second <= bind.given.back())
    world_.violation(fmt::format("history {}: {}:{} is given behind a later one", bind.queue,
                                 key.publisher, key.sequence));
  bind.given.push_back(place->second);
}

// What others pushed out while it was read may be missing.
void HistoryChecker::on_bound(std::uint64_t number) {
  const Bind& bind = binds_.at(number);
  const Ordinal pushed_out(logs_[bind.queue].next.value -
                           std::min(logs_[bind.queue].next.value, history_length));
  const Ordinal end = bind.given.empty() ? Ordinal() : bind.given.back().next();
  if (bind.confirmed && *bind.confirmed >= std::max(end, pushed_out))
    world_.violation(
        fmt::format("history {}: offset {} was confirmed before the bind {}, which is "
                    "given what is below {}",
                    bind.queue, *bind.confirmed, number, end));
  if (bind.given.size() > history_length)
    world_.violation(fmt::format("history {}: {} messages", bind.queue, bind.given.size()));
  for (Ordinal one = pushed_out; one < end; ++one)
    if (!std::ranges::binary_search(bind.given, one))
      world_.violation(
          fmt::format("history {}: offset {} is missing in bind {}, which is given "
                      "what is below {}",
                      bind.queue, one, number, end));
  if (!bind.given.empty()) ++world_.tally["history given"];
}

}  // namespace warren::simulation
