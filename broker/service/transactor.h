// Transactor: keeps back the publishes and settles of a transactional conversation, and sends them
// when its Transaction says so. Owned by the conversation; its reactor.
// docs/decisions/0006-transactions.md.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include "broker/service/client.h"
#include "broker/service/order.h"
#include "broker/service/sender.h"
#include "broker/service/settler.h"
#include "broker/service/transaction.h"

namespace warren::service {

class Transactor {
 public:
  Transactor(Client& client, Order& order, Sender& sender, Settler& settler)
      : client_(client), order_(order), sender_(sender), settler_(settler) {}

  void select();
  bool is_selected() const { return tx_ != nullptr; }
  bool is_committing() const { return tx_ && tx_->phase != Transaction::Phase::open; }
  std::span<const Transaction::Settled> settled() const;
  std::size_t published() const { return tx_ ? tx_->published.size() : 0; }

  // These four REQUIRE is_selected(). Error: 406, the transaction is too large.
  Result<void> keep(Message message, const Destinations& to, const Upload* upload);
  void keep(const Handed& handed, queue::SettleKind kind) {
    tx_->settled.push_back({handed, kind});
  }
  void commit(const Then<>& then);
  void roll_back();

  void on_outcome(std::uint64_t number, queue::OutcomeCode code);
  void close() { tx_.reset(); }

 private:
  void commit_settles();
  void submit(GroupCommands commands);
  void decide(bool accepted);

  Client& client_;
  Order& order_;
  Sender& sender_;
  Settler& settler_;
  std::unique_ptr<Transaction> tx_;
  std::function<void(bool refused)> committed_;
};

}  // namespace warren::service
