// Transactions: the declared transactions of one connection, by id. Any link of the connection may
// name them. Owned by the connection; lives on its reactor. Source: AMQP 1.0 §4.4.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "broker/protocols/amqp10/failure.h"
#include "broker/service/transactions/named_transaction.h"

namespace warren::amqp10 {

// The capabilities that a coordinator link offers (AMQP 1.0 §4.5.7).
inline constexpr std::string_view coordinator_capabilities[] = {
    "amqp:local-transactions", "amqp:multi-txns-per-ssn", "amqp:multi-ssns-per-txn"};

class Transactions {
 public:
  static constexpr std::size_t max_open = 1024;

  // Returns the new id, or nothing if max_open transactions are open.
  std::optional<std::string> declare(service::Client& client);
  // Error: transaction:unknown-id, for the link.
  Checked<service::NamedTransaction*> find(std::string_view id) const;
  // Makes the id unknown. REQUIRES: it is known.
  std::shared_ptr<service::NamedTransaction> take(const std::string& id);

 private:
  std::map<std::string, std::shared_ptr<service::NamedTransaction>, std::less<>> open_;
  std::uint64_t last_id_ = 0;
};

}  // namespace warren::amqp10
