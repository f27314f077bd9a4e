// TransactionalId: the producer that has a transactional id, and its latest transaction. Owned by a
// TransactionTable; pure. docs/internals/decisions/0067-kafka-transactions.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "broker/protocols/kafka/groups/change.h"
#include "broker/protocols/kafka/transactions/transaction_command.h"

namespace warren::kafka {

// Kafka's states. In the two that prepare, the decision is final, but markers are missing.
enum class TransactionState : std::uint8_t {
  empty,
  ongoing,
  prepare_commit,
  prepare_abort,
  complete_commit,
  complete_abort
};

struct TransactionalId {
  // No producer gets this epoch, so that a marker can always fence.
  static constexpr std::int16_t retired_epoch = INT16_MAX;

  TransactionKey key;
  CatalogIndex catalog_index{};  // a catalog from here on has its vhost and streams, unless deleted
  ProducerEpoch producer{};
  // What `producer` was before, if that client may not have learnt of the change.
  std::optional<ProducerEpoch> previous{};
  Write initialized{};
  std::uint32_t timeout_ms = 0;
  std::uint64_t retention_ms = 0;
  Stamp changed_at{};
  TransactionNumber last_committed{};

  TransactionState state = TransactionState::empty;
  TransactionNumber transaction{};
  Stamp started_at{};
  Participants participants{};  // sorted; empty once it is complete
  std::int16_t marker_epoch = 0;
  bool was_forced = false;  // it was aborted without an EndTxn

  bool is_open() const { return state == TransactionState::ongoing; }
  bool lacks_markers() const {
    return state == TransactionState::prepare_commit || state == TransactionState::prepare_abort;
  }
  bool is_unfinished() const { return is_open() || lacks_markers(); }
  bool is_committed() const {
    return state == TransactionState::prepare_commit || state == TransactionState::complete_commit;
  }
  // When its open transaction is aborted, or else when it is removed.
  Stamp expires_at() const;
  std::size_t id_bytes() const;
  std::size_t participant_bytes() const;
  bool is_valid() const;

  TransactionOutcome init(const transaction_action::Init& init, Change& change);
  TransactionOutcome add(const transaction_action::Add& add, const Change& change);
  TransactionOutcome verify(const transaction_action::Verify& verify) const;
  TransactionOutcome end(const transaction_action::End& end, bool may_commit, Stamp now);
  // Also fences the epoch. REQUIRES: is_open().
  void force_abort(Stamp now);
  // Aborts what is open. The producer cannot continue, and its successor gets another id.
  void retire(Stamp now);
  void complete(TransactionNumber marked);

  static void fields(auto& self, auto& io) {
    io(self.key, self.catalog_index, self.producer, self.previous, self.initialized,
       self.timeout_ms, self.retention_ms, self.changed_at, self.last_committed, self.state,
       self.transaction, self.started_at, self.participants, self.marker_epoch, self.was_forced);
  }

 private:
  ErrorCode check(ProducerEpoch sender) const;
  TransactionOutcome repeat_end(const transaction_action::End& end) const;
  void decide(TransactionState decision, bool raises_epoch, Stamp now);
  void raise_epoch(std::int64_t unused_id);
};

}  // namespace warren::kafka
