// The problems of Kafka's transactions: those that hold readers back, and vhosts that have little
// room for transactional ids. Pure: any thread.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "broker/inspect/problems.h"
#include "broker/protocols/kafka/transactions/transaction_queries.h"

namespace warren::kafka {

struct OldTransaction {
  std::string vhost, transactional_id;
  std::string stream;  // in which it has been open longest
  std::uint64_t open_ms = 0;
};

// All of them are warnings. Only the first ten transactions are named.
std::vector<inspect::Problem> transaction_problems(std::span<const OldTransaction> old,
                                                   std::span<const TransactionUsage> usage);

}  // namespace warren::kafka
