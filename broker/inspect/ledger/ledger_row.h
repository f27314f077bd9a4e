// LedgerRow: a queue's ledger (queue/ledger/ledger.h) as listings and metrics show it. Pure values:
// any thread.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace warren::inspect {

struct NamedCount {
  std::string_view name;  // a literal
  std::uint64_t count = 0;
};

struct LedgerRow {
  bool is_known = false;  // if false, the counts mean nothing and must not be shown
  std::uint64_t opening = 0, received = 0, present = 0, acknowledged = 0;
  // By queue::Removal and by queue::Incident. Zeros at the end are omitted, so most are empty.
  std::vector<std::uint64_t> removals = {}, incidents = {};

  // Each of these has the same names for every queue.
  std::vector<NamedCount> removed_by_reason() const;  // "dead_lettered" is one of them
  std::vector<NamedCount> dead_lettered_by_cause() const;
  std::vector<NamedCount> named_incidents() const;

  // The sum is known only if both are.
  LedgerRow& operator+=(const LedgerRow& other);
};

}  // namespace warren::inspect
