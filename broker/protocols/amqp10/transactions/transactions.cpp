#include "broker/protocols/amqp10/transactions/transactions.h"

#include <utility>

#include "broker/amqp10_codec/error.h"

namespace warren::amqp10 {

std::optional<std::string> Transactions::declare(service::Client& client) {
  if (open_.size() >= max_open) return std::nullopt;
  std::string id = std::to_string(++last_id_);
  open_.emplace(id, std::make_shared<service::NamedTransaction>(client));
  return id;
}

Checked<service::NamedTransaction*> Transactions::find(std::string_view id) const {
  const auto found = open_.find(id);
  if (found == open_.end())
    return link_failure(condition::transaction_unknown_id,
                        "this connection has no open transaction with that id");
  return found->second.get();
}

std::shared_ptr<service::NamedTransaction> Transactions::take(const std::string& id) {
  return std::move(open_.extract(id).mapped());
}

}  // namespace warren::amqp10
