#include "broker/inspect/ledger/ledger_row.h"

#include <algorithm>
#include <array>
#include <cstddef>

#include "broker/queue/ledger/ledger.h"

namespace warren::inspect {

namespace {

constexpr auto incident_names = std::to_array<std::string_view>(
    {"refused", "duplicates", "dead_letters_lost", "dead_letters_purged"});
static_assert(incident_names.size() == queue::incident_count);

std::uint64_t count_at(const std::vector<std::uint64_t>& counts, std::size_t index) {
  return index < counts.size() ? counts[index] : 0;
}

void add_each_count(std::vector<std::uint64_t>& sums, const std::vector<std::uint64_t>& counts) {
  sums.resize(std::max(sums.size(), counts.size()));
  for (std::size_t i = 0; i < counts.size(); ++i)
    sums[i] += counts[i];
}

}  // namespace

std::vector<NamedCount> LedgerRow::removed_by_reason() const {
  std::vector<NamedCount> counts{{"dead_lettered"}};
  for (std::size_t i = 0; i < queue::removal_count; ++i) {
    const auto reason = static_cast<queue::Removal>(i);
    if (queue::is_dead_lettered(reason))
      counts.front().count += count_at(removals, i);
    else if (reason != queue::Removal::acknowledged && reason != queue::Removal::queue_deleted)
      counts.push_back({queue::name_of(reason), count_at(removals, i)});
  }
  return counts;
}

std::vector<NamedCount> LedgerRow::dead_lettered_by_cause() const {
  std::vector<NamedCount> counts;
  for (std::size_t i = 0; i < queue::removal_count; ++i)
    if (const auto reason = static_cast<queue::Removal>(i); queue::is_dead_lettered(reason))
      counts.push_back({queue::name_of(reason), count_at(removals, i)});
  return counts;
}

std::vector<NamedCount> LedgerRow::named_incidents() const {
  std::vector<NamedCount> counts;
  counts.reserve(incident_names.size());
  for (const std::string_view name : incident_names)
    counts.push_back({name, count_at(incidents, counts.size())});
  return counts;
}

LedgerRow& LedgerRow::operator+=(const LedgerRow& other) {
  is_known = is_known && other.is_known;
  opening += other.opening;
  received += other.received;
  present += other.present;
  acknowledged += other.acknowledged;
  add_each_count(removals, other.removals);
  add_each_count(incidents, other.incidents);
  return *this;
}

}  // namespace warren::inspect
