// Transactor: buffers the publishes and settles of a transactional channel, and commits them,
// atomically or in phases (commit_plan.h). Owned by the channel; lives on its reactor.
// docs/internals/decisions/0006-transactions.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <vector>
#include "broker/service/call_sequencer.h"
#include "broker/service/client.h"
#include "broker/service/consume/ack_tracker.h"
#include "broker/service/publish/sender.h"
#include "broker/service/publish/transaction.h"

namespace warren::service {

class Transactor {
 public:
  Transactor(Client& client, CallSequencer& sequencer, Sender& sender, AckTracker& ack_tracker)
      : client_(client), sequencer_(sequencer), sender_(sender), ack_tracker_(ack_tracker) {}

  void select();
  bool is_selected() const { return tx_ != nullptr; }
  bool is_committing() const { return tx_ && tx_->phase != Transaction::Phase::open; }
  // Whether any publishes or settles are waiting for a commit.
  bool is_open() const { return tx_ && (!tx_->published.empty() || !tx_->settled.empty()); }
  // Its publishes pass the current alarm, because only its commit can free its memory.
  bool is_exempt_from_alarm() const;
  std::span<const Transaction::Settled> settled() const;
  std::size_t published() const { return tx_ ? tx_->published.size() : 0; }

  // These four REQUIRE is_selected(). Errors: 406, the transaction is too large; 311, the node
  // has no memory for it now. See Channel::commit() for the errors of a commit.
  Result<void> keep(Message message, const Destinations& to, const Upload* upload);
  void keep(const Handed& handed, queue::SettleKind kind);
  Result<void> commit(const Then<>& then);
  void roll_back();
  std::size_t held_bytes() const { return load_ ? load_->memory.bytes() : 0; }

  void on_outcome(std::uint64_t number, queue::OutcomeCode code);
  void on_tick(BootTime now);
  void close();

 private:
  // What the current transaction costs the node.
  struct Load {
    explicit Load(std::shared_ptr<MemoryBudget> budget)
        : memory(std::move(budget), Pool::transactions) {}
    Charge memory;
    StorageCharge storage;
    std::uint64_t bytes = 0, bytes_in_alarm = 0;  // published, with the bodies that went ahead
    bool began_in_alarm = false;
    bool is_blocked_by_disk = false;
    std::optional<BootTime> blocked_since;
  };

  void begin_if_first();
  Result<void> charge(std::uint64_t message_bytes);
  void settle_deleted();
  Milliseconds settle_time_limit() const;
  void commit_atomically(CommitOptions options);
  void on_result(const CommitResult& result, const std::vector<Transaction::Published>& replies);
  void commit_publishes();
  void commit_settles();
  void send_replies(const std::vector<Transaction::Published>& published);
  void submit(GroupCommands commands);
  void decide(bool accepted);
  void finish(const Result<void>& result);

  Client& client_;
  CallSequencer& sequencer_;
  Sender& sender_;
  AckTracker& ack_tracker_;
  std::unique_ptr<Transaction> tx_;
  // Null: the transaction is empty. Shared with a commit, whose commands may outlive the channel.
  std::shared_ptr<Load> load_;
  Done<void> committed_;
};

}  // namespace warren::service
