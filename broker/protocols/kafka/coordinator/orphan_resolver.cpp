#include "broker/protocols/kafka/coordinator/orphan_resolver.h"

#include <vector>

namespace warren::kafka {

// The question is a command, because a replaced leader could answer a query from a state in which
// the transaction has not begun.
void OrphanResolver::check(GroupId source, const PossibleOrphans& reported) {
  if (!key_) key_ = service::GroupKey(ports_.groups, this);
  for (const auto& [transaction, open] : reported) {
    const Check check{source, transaction};
    if (!ports_.groups.writable(open.coordinator) || !running_.try_emplace(check, open).second)
      continue;
    asked_.emplace(++last_tag_, check);
    TransactionCommand command{{}, transaction_action::Resolve{transaction}};
    command.set_catalog(*ports_.definitions.catalog());
    std::vector<queue::ClientCommand> commands;
    commands.emplace_back(queue::PartCommand{
        {key_.value(), last_tag_}, transaction_part_id, encode_transaction_command(command)});
    ports_.groups.submit(open.coordinator, std::move(commands));
  }
}

void OrphanResolver::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const auto& [origin, outcome] : outcomes)
    if (const auto asked = asked_.extract(origin.tag))
      on_resolved(asked.mapped(), TransactionOutcome::decode(outcome));
}

// If the transaction has ended normally since the report, its participants ignore these markers.
void OrphanResolver::on_resolved(const Check& check, TransactionOutcome outcome) {
  using transaction_action::Resolve;
  const bool commits = outcome.value == Resolve::committed;
  if (outcome.error != ErrorCode::none || (!commits && outcome.value != Resolve::gone)) {
    running_.erase(check);
    return;
  }
  const PossibleOrphan& open = running_.at(check);
  markers_.send({check.second, open.epoch, commits, open.streams, open.groups},
                [this, check](bool) { running_.erase(check); });
}

}  // namespace warren::kafka
