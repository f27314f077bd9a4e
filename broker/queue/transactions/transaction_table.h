// TransactionTable: a group's unfinished transactions: the work that it has prepared as a
// secondary, and the commits that it has decided as a primary. Replicated state, owned by a
// Machine; pure. docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "broker/base/codec.h"
#include "broker/queue/transactions/transaction_work.h"

namespace warren::queue {

class TransactionTable {
 public:
  // No record is added while the records and their items number this many. Each takes about 250
  // bytes. All replicas must use the same value. Steps that allow a partial result are neither
  // counted nor refused: their coordinators wait for room instead (service::CommitWindow).
  static constexpr std::uint64_t max_items = 100'000;

  struct Record {
    TransactionStep step;  // the prepare or the decide
    Stamp applied;
    TransactionWork work;  // empty for a decision
  };
  struct Reserved {
    std::uint64_t messages = 0, bytes = 0;
  };

  explicit TransactionTable(BodyReferences& bodies) : bodies_(bodies) {}

  struct Verdict {
    TransactionRefusal refusal = TransactionRefusal::none;
    TransactionWork to_commit, to_roll_back;  // the caller must do so
    bool is_partial = false;                  // see TransactionStep
  };
  // Only prepare and decide use `work`.
  Verdict apply(const TransactionStep& step, TransactionWork work, Stamp now);
  // Records that a publish of that decision was refused. Does nothing if it has no record.
  void set_partial(const TransactionId& id);

  const std::map<TransactionId, Record>& records() const { return records_; }
  // The room that prepared publishes need in a queue.
  Reserved reserved(QueueId queue) const;
  // The messages that prepared transactions settle, with the session that held each. They must not
  // be delivered or dropped. Some may have been purged. Visits all records.
  std::map<std::pair<QueueId, MessageId>, SessionId> locked_messages() const;
  bool locks(QueueId queue, MessageId message) const;

  // True if prepared work publishes to the queue or settles its messages. Visits all records.
  bool concerns(QueueId queue) const;
  bool empty() const { return records_.empty() && fences_.empty(); }
  void encode(ByteWriter& out) const;
  // Returns false if malformed. REQUIRES: empty().
  bool decode(ByteReader& in);

 private:
  TransactionRefusal check(const TransactionStep& step, const TransactionWork& work) const;
  bool has(const TransactionId& id, TransactionAction action) const;
  void add(Record record);
  TransactionWork take(const TransactionId& id, TransactionAction action);

  BodyReferences& bodies_;
  std::map<TransactionId, Record> records_;
  // For each node, the highest id that was resolved as aborted. No id up to it may be decided.
  std::map<NodeId, TransactionId> fences_;
  // Derived from the records.
  std::map<QueueId, Reserved> reserved_;
  std::uint64_t items_ = 0;
};

}  // namespace warren::queue
