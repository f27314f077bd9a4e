// The queries that the leader of a Raft group answers about the transactional ids that it hosts,
// and their answers. They are not stored. Plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/protocols/kafka/transactions/transactional_id.h"

namespace warren::kafka {

struct TransactionDescription {
  TransactionalId id;
  // Of an unfinished transaction. The start is on the wall clock.
  std::int64_t start_time_ms = -1;
  std::uint64_t age_ms = 0;

  static void fields(auto& self, auto& io) { io(self.id, self.start_time_ms, self.age_ms); }
};

// The used and the available memory for a vhost's transactional ids in one Raft group.
struct TransactionUsage {
  std::string vhost;
  std::uint64_t bytes = 0, room_bytes = 0;

  static void fields(auto& self, auto& io) { io(self.vhost, self.bytes, self.room_bytes); }
};

struct TransactionPage {
  std::vector<TransactionDescription> transactions;  // by their keys
  std::vector<TransactionUsage> usage;  // on the last page, unless one id was asked for
  std::optional<TransactionKey> next;

  static void fields(auto& self, auto& io) { io(self.transactions, self.usage, self.next); }
};

namespace transaction_query {

struct List {
  enum class Scope : std::uint8_t { one_id, one_vhost, all };

  Scope scope = Scope::all;
  TransactionKey from{};  // for a vhost, its key with an empty name
  bool only_unfinished = false;

  static void fields(auto& self, auto& io) { io(self.scope, self.from, self.only_unfinished); }
};

// Waits briefly until the id lacks no markers. The answer is a bool: whether that happened.
struct Await {
  TransactionKey key;
  bool to_commit = false;  // it also waits for the end of a hold

  static void fields(auto& self, auto& io) { io(self.key, self.to_commit); }
};

// Follows a Complete, and ends those waits without the delay of its commit.
struct Marked {
  TransactionKey key;
  TransactionNumber transaction;

  static void fields(auto& self, auto& io) { io(self.key, self.transaction); }
};

}  // namespace transaction_query

using TransactionQuery =
    std::variant<transaction_query::List, transaction_query::Await, transaction_query::Marked>;

}  // namespace warren::kafka
