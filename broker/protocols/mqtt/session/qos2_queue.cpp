#include "broker/protocols/mqtt/session/qos2_queue.h"

#include <algorithm>
#include <bitset>
#include <utility>
#include <variant>

#include "broker/protocols/mqtt/state/mqtt_encoding.h"

namespace warren::mqtt {

namespace {

// A step's memory, apart from its messages.
constexpr std::size_t qos2_step_bytes = 1024;

void report_commit(Qos2Step& step, const service::CommitResult& result) {
  if (step.on_commit) std::exchange(step.on_commit, nullptr)(result);
}

bool names_upload(const service::GroupCommands& commands) {
  for (const auto& [group, list] : commands)
    for (const queue::ClientCommand& command : list)
      if (const auto* publish = std::get_if<queue::Publish>(&command); publish && publish->upload)
        return true;
  return false;
}

}  // namespace

Qos2Queue::Step Qos2Queue::add(MqttAction action, std::uint16_t packet_id,
                               std::function<void(service::PublishResult)> done) {
  Step step = std::make_shared<Qos2Step>(Qos2Step{action, packet_id, std::move(done)});
  if (guard_.is_cut())
    step->state = Qos2Step::State::dropped;
  else
    waiting_.push_back(step);
  return step;
}

void Qos2Queue::complete(Qos2Step& step, service::GroupCommands commands,
                         service::OnCommit on_commit) {
  step.on_commit = std::move(on_commit);
  if (step.state == Qos2Step::State::dropped)
    return report_commit(step, {service::CommitState::unknown});
  step.state = Qos2Step::State::ready;
  // A refused transaction drops its uploads, so this step could not be repeated.
  step.is_alone = names_upload(commands);
  step.bytes = qos2_step_bytes + service::published_bytes(commands);
  step.commands = std::move(commands);
  bytes_ += step.bytes;
  schedule();
}

void Qos2Queue::refuse(Qos2Step& step) {
  if (step.state != Qos2Step::State::incomplete) return;
  step.state = Qos2Step::State::refused;
  schedule();
}

void Qos2Queue::refuse_over_limit(Qos2Step& step) {
  if (step.state != Qos2Step::State::incomplete) return;
  step.state = Qos2Step::State::over_limit;
  schedule();
}

void Qos2Queue::drop_incomplete() {
  std::size_t first = 0;
  while (first < waiting_.size() && waiting_[first]->state != Qos2Step::State::incomplete)
    ++first;
  drop_from(first);
}

void Qos2Queue::stop() {
  guard_.cut();
  drop_from(0);
  is_committing_ = false;
  bytes_ = 0;
}

void Qos2Queue::drop_from(std::size_t first) {
  while (waiting_.size() > first) {
    const Step step = std::move(waiting_.back());
    waiting_.pop_back();
    bytes_ -= step->bytes;
    step->state = Qos2Step::State::dropped;
    report_commit(*step, {service::CommitState::unknown});
  }
}

void Qos2Queue::schedule() {
  if (is_committing_ || std::exchange(is_scheduled_, true)) return;
  reactor_.post(guard_.guard([this] {
    is_scheduled_ = false;
    if (!is_committing_) advance();
  }));
}

void Qos2Queue::advance() {
  while (!waiting_.empty() && waiting_.front()->state == Qos2Step::State::over_limit) {
    const Step step = std::move(waiting_.front());
    waiting_.pop_front();
    if (step->done) step->done(service::PublishResult::over_limit);
  }
  if (!waiting_.empty() && waiting_.front()->state == Qos2Step::State::refused)
    return fail_with({service::CommitState::rolled_back});
  if (const Steps batch = take_batch(); !batch.empty()) return commit(batch);
  if (!waiting_.empty()) return;
  waiting_.shrink_to_fit();
  owner_.on_steps_finished();
}

// The group checks all steps against its state before the transaction, so each id occurs once.
Qos2Queue::Steps Qos2Queue::take_batch() {
  Steps batch;
  std::bitset<UINT16_MAX + 1> ids;
  for (std::size_t bytes = 0; !waiting_.empty() && bytes < service::shared_commit_bytes;) {
    const Qos2Step& next = *waiting_.front();
    if (next.state != Qos2Step::State::ready || ids[next.packet_id]) break;
    if (!batch.empty() && (next.is_alone || batch.front()->is_alone)) break;
    ids[next.packet_id] = true;
    bytes += next.bytes;
    batch.push_back(std::move(waiting_.front()));
    waiting_.pop_front();
  }
  return batch;
}

void Qos2Queue::commit(const Steps& batch) {
  service::GroupCommands commands;
  std::vector<MqttOperation> operations;  // one for each action
  for (const Step& step : batch) {
    service::append_commands(commands, step->commands);
    auto found = std::ranges::find(operations, step->action, &MqttOperation::action);
    if (found == operations.end())
      found = operations.insert(found, record_.operation(step->action));
    if (step->action == MqttAction::reserve)
      found->reservations.push_back(step->reservation);
    else
      found->packet_ids.push_back(step->packet_id);
  }
  for (const MqttOperation& operation : operations)
    service::commands_of(commands, record_.group).emplace_back(command_of(operation));
  is_committing_ = true;
  groups_.commit(std::move(commands),
                 [this, batch, alive = guard_.watch()](const service::CommitResult& result) {
                   if (!alive.expired()) return on_result(batch, result);
                   for (const Step& step : batch)
                     report_commit(*step, result);
                 },
                 {.skips_unreachable = true});
}

void Qos2Queue::on_result(const Steps& batch, const service::CommitResult& result) {
  is_committing_ = false;
  const bool is_full = result.refusal == queue::TransactionRefusal::full;
  // Repeating the steps one by one refuses only the messages for the full queue.
  if (is_full && batch.size() > 1) {
    for (auto step = batch.rbegin(); step != batch.rend(); ++step) {
      (*step)->is_alone = true;
      waiting_.push_front(*step);
    }
    return advance();
  }
  for (const Step& step : batch)
    bytes_ -= step->bytes;
  for (const Step& step : batch)
    report_commit(*step, result);
  if (result.state != service::CommitState::committed && !is_full) return fail_with(result);
  for (const Step& step : batch) {
    const auto stored = step->commands.empty() ? service::PublishResult::unroutable
                                               : service::PublishResult::accepted;
    if (step->done && !guard_.is_cut())
      step->done(is_full ? service::PublishResult::refused : stored);
  }
  advance();
}

void Qos2Queue::fail_with(const service::CommitResult& result) {
  stop();
  owner_.on_step_failed(result);
}

}  // namespace warren::mqtt
