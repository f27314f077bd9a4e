#include "broker/queue_group/session/hold_recorder.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <string>
#include <utility>

#include "broker/catalog/commands/metadata_commands.h"
#include "broker/catalog/held_marks.h"
#include "broker/queue_group/session/rejecting_queues.h"

namespace warren::queue_group {

namespace {

// The newest mark is written again whenever it gains queues, so this bounds the size of an entry.
constexpr std::size_t queues_per_mark = 1024;
// Half of the catalog session's window, so that declares do not wait behind all deletions.
constexpr std::size_t deletions_in_flight = 32;
constexpr Milliseconds hold_command_retry{2000};

// A queue that is gone may have been deleted for an earlier refusal.
bool may_reject(const catalog::Snapshot& catalog, QueueId queue) {
  return catalog.queue(queue) == nullptr || rejects_when_full(catalog, queue);
}

// If none of the queues rejects messages, a policy has changed, and any of them may have.
void lose_refusing_queues(HeldQueues& held, const catalog::Snapshot& catalog) {
  for (const std::vector<QueueId>& queues : held.take_refusals()) {
    std::vector<QueueId> rejecting;
    std::ranges::copy_if(queues, std::back_inserter(rejecting),
                         [&](QueueId queue) { return may_reject(catalog, queue); });
    for (const QueueId queue : rejecting.empty() ? queues : rejecting)
      held.lose(queue, HeldQueues::Cause::refusal);
  }
}

}  // namespace

HoldRecorder::Work HoldRecorder::turn(HeldQueues& held, bool is_delivered,
                                      const catalog::Snapshot& catalog, BootTime now) {
  Work work;
  if (!held.queues().empty()) {
    record(held, catalog, now, work);
    lose_refusing_queues(held, catalog);
    work.losses = held.take_new_losses();
    for (const HeldQueues::Loss& loss : work.losses)
      lost_.push_back(loss.queue);
    delete_lost_queues(catalog, now, work);
    // A mark that is on its way could not be told from one that has been removed.
    if (is_delivered && lost_.empty() && marked_ == marking_) {
      first_mark_ += (marked_ + queues_per_mark - 1) / queues_per_mark;
      marked_ = marking_ = 0;
      held = {};
    }
  }
  remove_marks(catalog, now, work);
  return work;
}

std::optional<catalog::Command> HoldRecorder::on_host_gone() {
  if (std::exchange(marking_, marked_) == marked_) return std::nullopt;
  const std::uint64_t number = first_mark_ + marked_ / queues_per_mark;
  return catalog::DeleteParameter{.component = catalog::internal_component,
                                  .name = catalog::held_mark_name(holder_, host_, number)};
}

const catalog::ParameterInfo* HoldRecorder::find_mark(const catalog::Snapshot& catalog,
                                                      std::uint64_t number) const {
  return catalog.parameters().find(
      {"", catalog::internal_component, catalog::held_mark_name(holder_, host_, number)});
}

// The answer to a command would wait until the unreachable host's routing lease has expired. This
// node's catalog shows the mark as soon as it is committed.
void HoldRecorder::record(HeldQueues& held, const catalog::Snapshot& catalog, BootTime now,
                          Work& work) {
  const std::span<const QueueId> queues = held.queues();
  if (!catalog.allows(catalog::held_marks_level)) return held.set_recorded(queues.size());
  const auto number = [this] { return first_mark_ + marked_ / queues_per_mark; };
  const auto value = [&] {
    const std::size_t first = marked_ / queues_per_mark * queues_per_mark;
    return catalog::held_mark_value(queues.subspan(first, marking_ - first));
  };
  if (marked_ < marking_) {
    const catalog::ParameterInfo* mark = find_mark(catalog, number());
    if (mark != nullptr && mark->value == value())
      marked_ = marking_;
    else if (now < mark_again_at_)
      return;
  }
  held.set_recorded(std::max(held.recorded(), marked_));
  if (marked_ == queues.size()) return;
  if (marked_ == marking_)
    marking_ = std::min(queues.size(), (marked_ / queues_per_mark + 1) * queues_per_mark);
  mark_again_at_ = now + hold_command_retry;
  work.commands.emplace_back(
      catalog::PutParameter{.component = catalog::internal_component,
                            .name = catalog::held_mark_name(holder_, host_, number()),
                            .value = value()});
}

void HoldRecorder::delete_lost_queues(const catalog::Snapshot& catalog, BootTime now, Work& work) {
  for (; !lost_.empty() && catalog.queue(lost_.front()) == nullptr; lost_.pop_front())
    if (deleting_ > 0) --deleting_;
  if (deleting_ > 0 && now < delete_again_at_) return;
  deleting_ = std::min(lost_.size(), deletions_in_flight);
  delete_again_at_ = now + hold_command_retry;
  for (std::size_t i = 0; i < deleting_; ++i)
    work.commands.emplace_back(catalog::DeleteQueue{lost_[i]});
}

void HoldRecorder::remove_marks(const catalog::Snapshot& catalog, BootTime now, Work& work) {
  for (; !rests() && find_mark(catalog, first_obsolete_) == nullptr; ++first_obsolete_)
    remove_again_at_ = now;
  if (rests() || now < remove_again_at_) return;
  remove_again_at_ = now + hold_command_retry;
  work.commands.emplace_back(
      catalog::DeleteParameter{.component = catalog::internal_component,
                               .name = catalog::held_mark_name(holder_, host_, first_obsolete_)});
}

}  // namespace warren::queue_group
