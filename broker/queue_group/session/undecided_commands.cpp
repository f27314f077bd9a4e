#include "broker/queue_group/session/undecided_commands.h"

#include <algorithm>
#include <utility>

#include "broker/base/check.h"

namespace warren::queue_group {

void UndecidedCommands::send(BatchNumber number, std::size_t count, Bytes payload, BootTime now) {
  Batch batch{number, now, std::move(payload), {}, std::min(unsent_undue_, count)};
  unsent_undue_ -= batch.undue;
  Commands rest(unsent_.begin() + static_cast<std::ptrdiff_t>(count), unsent_.end());
  batch.commands = std::exchange(unsent_, std::move(rest));
  batch.commands.resize(count);
  sent_.push_back(std::move(batch));
}

std::vector<UndecidedCommand> UndecidedCommands::take_batch(BatchNumber number, BootTime now) {
  CHECK(!sent_.empty() && sent_.front().number == number);
  // The value falls at once and rises slowly, so it follows a disk or a path that became slower.
  const BootTime took = now - sent_.front().made, before = quickest_commit_.value_or(took);
  quickest_commit_ = std::min(took, before + (took - before) / 64);
  std::vector<UndecidedCommand> commands = std::move(sent_.front().commands);
  sent_.pop_front();
  return commands;
}

std::vector<UndecidedCommand> UndecidedCommands::take_unsent() {
  unsent_undue_ = 0;
  return std::exchange(unsent_, {});
}

std::optional<BootTime> UndecidedCommands::oldest_batch_made() const {
  if (sent_.empty()) return std::nullopt;
  return sent_.front().made;
}

void UndecidedCommands::take_due(Commands& commands, std::size_t& undue, BootTime now,
                                 std::vector<queue::CommandOutcome>& due) {
  for (; undue < commands.size(); ++undue) {
    UndecidedCommand& command = commands[undue];
    if (command.deadline == BootTime{} || command.told) continue;
    if (command.deadline > now) return;
    command.told = true;
    due.push_back({command.origin, {queue::OutcomeCode::timed_out, 0}});
  }
}

std::vector<queue::CommandOutcome> UndecidedCommands::take_due(BootTime now) {
  std::vector<queue::CommandOutcome> due;
  for (Batch& batch : sent_) {
    take_due(batch.commands, batch.undue, now, due);
    if (batch.undue < batch.commands.size()) return due;
  }
  take_due(unsent_, unsent_undue_, now, due);
  return due;
}

}  // namespace warren::queue_group
