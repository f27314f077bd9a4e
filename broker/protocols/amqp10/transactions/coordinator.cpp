#include "broker/protocols/amqp10/transactions/coordinator.h"

#include <fmt/format.h>
#include <set>
#include <string>
#include <utility>

#include "broker/amqp10_codec/sections.h"
#include "broker/service/callback_guard.h"

namespace warren::amqp10 {

namespace {

// Proton lists no outcomes, but expects `rejected`.
bool supports_rejected(const Attach& attach) {
  return !attach.source || attach.source->outcomes.empty() ||
         has_symbol(attach.source->outcomes, "amqp:rejected:list");
}

// Qpid JMS 2.7 reports a commit that is rejected with the standard condition as being in doubt, and
// one with another condition as rolled back.
std::string_view rollback_condition_for(const Attach& attach) {
  if (attach.name.starts_with("qpid-jms:")) return condition::precondition_failed;
  return condition::transaction_rollback;
}

class Coordinator final : public RequestHandler {
 public:
  Coordinator(const Context& context, Transactions& transactions, const Attach& attach)
      : client_(context.client),
        responder_(context.responder),
        transactions_(transactions),
        may_reject_(supports_rejected(attach)),
        rollback_condition_(rollback_condition_for(attach)) {}

  void on_request(std::string_view message) override {
    const Expected<Sections> sections = decode_sections(message);
    if (!sections) return reject(condition::decode_error, sections.error().description);
    if (sections->body.descriptor() == Descriptor::declare) return declare(sections->body);
    discharge(sections->body);
  }

  void close() override {
    guard_.cut();
    for (const std::string& id : std::exchange(declared_, {}))
      transactions_.take(id)->roll_back();
    if (committing_) std::exchange(committing_, nullptr)->roll_back();
  }

 private:
  void declare(Value body) {
    const Expected<Declare> request = decode<Declare>(body);
    if (!request) return reject(condition::decode_error, request.error().description);
    if (!request->global_id.is_null())
      return reject(condition::not_implemented, "distributed transactions are not supported");
    const std::optional<std::string> id = transactions_.declare(client_);
    if (!id)
      return reject(
          condition::resource_limit_exceeded,
          fmt::format("a connection may have {} open transactions", Transactions::max_open));
    declared_.insert(*id);
    responder_.settle({.outcome = Outcome::declared, .txn_id = std::string_view(*id)});
  }

  void discharge(Value body) {
    const Expected<Discharge> request = decode<Discharge>(body);
    if (!request) return reject(condition::decode_error, request.error().description);
    const std::string id(request->txn_id);
    if (declared_.erase(id) == 0)
      return reject(condition::transaction_unknown_id,
                    "this link has no open transaction with that id");
    const std::shared_ptr<service::NamedTransaction> transaction = transactions_.take(id);
    if (request->fail) {
      transaction->roll_back();
      return responder_.settle({.outcome = Outcome::accepted});
    }
    committing_ = transaction;
    transaction->commit(
        guard_.guard([this](const service::CommitResult& result) { on_result(result); }));
  }

  // No outcome means "unknown". Clients treat a connection that ends during a discharge that way.
  void on_result(const service::CommitResult& result) {
    committing_.reset();
    switch (result.state) {
      case service::CommitState::committed:
        return responder_.settle({.outcome = Outcome::accepted});
      case service::CommitState::rolled_back:
        return reject(rollback_condition_, "the transaction was rolled back: " + result.reason);
      case service::CommitState::unknown:
        return responder_.fail({condition::internal_error,
                                "the transaction may or may not be committed: " + result.reason,
                                Failure::Scope::connection});
    }
  }

  void reject(std::string_view name, const std::string& description) {
    if (!may_reject_)
      return responder_.fail({std::string(name), description, Failure::Scope::link});
    responder_.settle({.outcome = Outcome::rejected, .error = failure(name, description).error()});
  }

  service::Client& client_;
  Responder& responder_;
  Transactions& transactions_;
  const bool may_reject_;  // otherwise errors detach the link
  const std::string_view rollback_condition_;
  std::set<std::string> declared_;
  std::shared_ptr<service::NamedTransaction> committing_;
  service::CallbackGuard guard_;
};

}  // namespace

std::unique_ptr<RequestHandler> make_coordinator(const RequestHandler::Context& context,
                                                 Transactions& transactions, const Attach& attach) {
  return std::make_unique<Coordinator>(context, transactions, attach);
}

}  // namespace warren::amqp10
