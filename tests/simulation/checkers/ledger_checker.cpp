#include "tests/simulation/checkers/ledger_checker.h"

#include <fmt/format.h>

#include "broker/queue/ledger/ledger.h"
#include "broker/queue/moves/move_action.h"

namespace warren::simulation {

void LedgerChecker::on_state(const queue::Machine& machine) {
  machine.for_each_queue([this](const queue::QueueRecord& record) {
    if (queue::is_copy_id(record.id)) return;
    if (!record.ledger.is_open())
      world_.violation(fmt::format("queue {} has no ledger", record.id));
    else if (record.ledger.balance() != record.present())
      world_.violation(fmt::format("queue {}: its ledger does not balance: {} for {} messages",
                                   record.id, record.ledger.balance(), record.present()));
  });
}

void LedgerChecker::compare(const queue::QueueRecord& record, const CountedMessages& counted) {
  using enum queue::Removal;
  const queue::Ledger& ledger = record.ledger;
  const std::uint64_t settled = ledger.count(acknowledged) + ledger.count(rejected);
  // The other checkers do not count what a stream or a publisher removes.
  const std::uint64_t dropped = ledger.received() - record.present() - settled -
                                ledger.count(retention) - ledger.count(rolled_back) -
                                ledger.count(undecided);
  if (ledger.received() < counted.confirmed || settled != counted.settled ||
      ledger.count(acknowledged) < counted.acknowledged || dropped != counted.dropped)
    world_.violation(fmt::format(
        "queue {}: its ledger disagrees with its clients: {} received for {} confirmed, {} settled "
        "for {}, {} acknowledged for {}, {} dropped for {}",
        record.id, ledger.received(), counted.confirmed, settled, counted.settled,
        ledger.count(acknowledged), counted.acknowledged, dropped, counted.dropped));
  ++world_.tally["ledger compared"];
}

}  // namespace warren::simulation
