#include "broker/service/topology/deletions.h"

#include <fmt/format.h>
#include <utility>

namespace warren::service {

namespace {
constexpr Milliseconds retry_after{50};
}  // namespace

Deletions::Deletions(runtime::Scheduler& reactor, Groups& groups, Definitions& definitions,
                     Milliseconds time_limit)
    : reactor_(reactor),
      groups_(groups),
      definitions_(definitions),
      time_limit_(time_limit),
      key_(groups, this),
      retry_(reactor) {}

void Deletions::start(queue::Seal seal, Done<std::uint64_t> done) {
  const catalog::QueueInfo* info = definitions_.catalog()->queue(seal.queue);
  if (info == nullptr) return reactor_.post([done = std::move(done)] { done(0); });
  const std::uint64_t tag = ++last_tag_;
  Sealing& one =
      sealing_[tag] = {seal.queue, fmt::format("queue '{}' in vhost '{}'", info->name, info->vhost),
                       std::move(done), std::make_unique<runtime::Timer>(reactor_)};
  one.time_limit->start(time_limit_,
                        [this, tag] { on_sealed(tag, {queue::OutcomeCode::timed_out, 0}); });
  seal.origin = {key_.value(), tag};
  groups_.submit(info->group, {seal});
}

void Deletions::on_outcomes(std::span<const queue::CommandOutcome> outcomes) {
  for (const queue::CommandOutcome& sealed : outcomes)
    on_sealed(sealed.origin.tag, sealed.outcome);
}

void Deletions::on_sealed(std::uint64_t tag, queue::Outcome outcome) {
  using enum queue::OutcomeCode;
  const auto sealed = sealing_.extract(tag);
  if (!sealed) return;
  const Sealing& one = sealed.mapped();
  if (outcome.code == in_use)
    return one.done(fail(ReplyCode::precondition_failed, one.name + " in use"));
  if (outcome.code == not_empty)
    return one.done(fail(ReplyCode::precondition_failed, one.name + " is not empty"));
  if (outcome.code == timed_out || outcome.code == session_ended)
    return one.done(fail(
        ReplyCode::internal_error,
        "the outcome is unknown: " + one.name + " has no leader now, and may still be deleted"));
  definitions_.define(catalog::DeleteQueue{one.queue},
                      [done = one.done, outcome](const auto& deleted) {
                        if (!deleted) return done(std::unexpected(deleted.error()));
                        done(outcome.value);
                      });
}

void Deletions::finish_later(QueueId queue) {
  constexpr Milliseconds delay{1000};
  const auto [timer, is_new] = postponed_.try_emplace(queue, reactor_);
  if (!is_new) return;
  timer->second.start(delay, [this, queue] {
    if (definitions_.catalog()->queue(queue) != nullptr) finish(queue);
    postponed_.erase(queue);
  });
}

void Deletions::finish(QueueId queue) {
  definitions_.define(catalog::DeleteQueue{queue}, [this, queue](const auto& deleted) {
    if (deleted) return;
    unfinished_.insert(queue);
    retry_.start(retry_after, [this] {
      for (QueueId again : std::exchange(unfinished_, {}))
        finish(again);
    });
  });
}

}  // namespace warren::service
