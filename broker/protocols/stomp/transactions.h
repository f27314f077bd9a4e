// Transactions: the open transactions of one connection, by the names that the client gave them.
// Owned by Commands; lives on its reactor. docs/internals/decisions/0026-atomic-transactions.md.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/protocols/stomp/acknowledgements.h"
#include "broker/protocols/stomp/receipts.h"

namespace warren::stomp {

class Transactions {
 public:
  Transactions(ConnectionContext& context, Receipts& receipts, Acknowledgements& acknowledgements)
      : context_(context),
        receipts_(receipts),
        acknowledgements_(acknowledgements),
        receipt_memory_(context.client.context().memory(), service::Pool::transactions) {}

  Checked<void> begin(const Head& head);
  Checked<void> abort(const Head& head);
  // Completes the frame when the commit has a result. No other frame may be handled until then.
  Checked<void> commit(const Head& head);
  bool is_committing() const { return committing_.work != nullptr; }

  // Returns null if the SEND names no transaction. Otherwise its receipt waits for the commit.
  Checked<service::Enlistment> enlist_send(const Head& head);
  // For an ACK or NACK that names a transaction. After an error, that cannot commit.
  Checked<void> enlist_settle(const Head& head);
  void close();

 private:
  struct Transaction {
    std::shared_ptr<service::NamedTransaction> work;
    DeliveryTags settled;
    std::vector<std::string> receipts;
    bool has_rejected_settle = false;
  };
  using ByName = std::map<std::string, Transaction, std::less<>>;

  Checked<ByName::iterator> find(const Head& head);
  Transaction take(ByName::iterator entry);
  void on_result(const service::CommitResult& result);

  ConnectionContext& context_;
  Receipts& receipts_;
  Acknowledgements& acknowledgements_;
  ByName open_;
  Transaction committing_;
  service::Charge receipt_memory_;
  service::CallbackGuard guard_;
};

}  // namespace warren::stomp
