#include "broker/service/topology/redeclare.h"

#include <functional>
#include <utility>

#include "broker/catalog/commands/equivalence.h"
#include "broker/catalog/policy/order_argument.h"
#include "broker/service/topology/catalog_barrier.h"

namespace warren::service {

namespace {

// The barrier gives the answer the guarantee of any declare: every node routes to the object.
void check_after_barrier(Definitions& definitions,
                         std::function<Result<QueueId>(const catalog::Snapshot&)> check,
                         Done<catalog::Outcome> done) {
  auto on_barrier = [&definitions, check = std::move(check),
                     done = std::move(done)](Result<catalog::Outcome> outcome) {
    if (!outcome) return done(std::move(outcome));
    if (const Result<QueueId> found = check(*definitions.catalog()))
      outcome->queue = *found;
    else
      outcome->error = found.error();
    done(std::move(outcome));
  };
  definitions.define(catalog_barrier(), std::move(on_barrier));
}

}  // namespace

void redeclare(Definitions& definitions, catalog::DeclareQueue queue, Error refusal,
               Done<catalog::Outcome> done) {
  auto check = [queue = std::move(queue),
                refusal = std::move(refusal)](const catalog::Snapshot& catalog) -> Result<QueueId> {
    const catalog::QueueInfo* current = catalog.queue(queue.vhost, queue.name);
    if (current == nullptr) return std::unexpected(refusal);
    if (auto same = catalog::check_equivalent(*current, queue, catalog.level()); !same)
      return std::unexpected(same.error());
    if (auto same = catalog::check_same_order_key(*current, queue, catalog.level()); !same)
      return std::unexpected(same.error());
    return current->id;
  };
  check_after_barrier(definitions, std::move(check), std::move(done));
}

void redeclare(Definitions& definitions, catalog::DeclareExchange exchange, Error refusal,
               Done<catalog::Outcome> done) {
  auto check = [exchange = std::move(exchange),
                refusal = std::move(refusal)](const catalog::Snapshot& catalog) -> Result<QueueId> {
    const catalog::ExchangeInfo* current = catalog.exchange(exchange.vhost, exchange.name);
    if (current == nullptr) return std::unexpected(refusal);
    if (auto same = catalog::check_equivalent(*current, exchange); !same)
      return std::unexpected(same.error());
    return QueueId();
  };
  check_after_barrier(definitions, std::move(check), std::move(done));
}

}  // namespace warren::service
