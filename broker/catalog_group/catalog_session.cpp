#include "broker/catalog_group/catalog_session.h"

#include <string>
#include <utility>
#include <variant>

#include "broker/catalog_group/catalog_codec.h"

namespace warren::catalog_group {

namespace {

// A command that was sent may still be applied.
Result<catalog::Outcome> no_answer(bool was_sent) {
  return fail(ReplyCode::internal_error,
              std::string(was_sent ? "the outcome is unknown, and the change may still take effect"
                                   : "nothing was changed") +
                  ": no metadata leader has answered in time. A majority of the nodes must be up");
}

Result<catalog::Outcome> no_session() {
  return fail(ReplyCode::connection_forced,
              "this node was declared dead while the request was pending, so its outcome is "
              "unknown: reconnect and try again");
}

}  // namespace

CatalogSession::CatalogSession(SessionId session, Milliseconds time_limit,
                               session::ClientLimits limits)
    : time_limit_(time_limit), stream_(session, limits, [] { return Bytes(); }) {}

void CatalogSession::define(const catalog::Command& command, Done done, BootTime now) {
  if (stream_.phase() == session::ClientStream::Phase::ended) {
    late_.push_back([done = std::move(done)] { done(no_session()); });
    return;
  }
  queued_.emplace_back(encode_catalog_batch(std::span(&command, 1)),
                       Waiting{now + BootTime(time_limit_), std::move(done)});
  send_queued();
}

void CatalogSession::send_queued() {
  while (!queued_.empty() && !stream_.full()) {
    BatchNumber number = stream_.submit(std::move(queued_.front().first));
    waiting_.emplace(number, std::move(queued_.front().second));
    queued_.pop_front();
  }
}

void CatalogSession::tick(BootTime now) {
  stream_.tick(now);
  auto expire = [&](Waiting& waiting, bool was_sent) {
    if (waiting.done && waiting.deadline <= now)
      late_.push_back(
          [done = std::exchange(waiting.done, {}), was_sent] { done(no_answer(was_sent)); });
  };
  for (auto& [number, waiting] : waiting_)
    expire(waiting, true);
  // A command that times out before it was sent is dropped.
  while (!queued_.empty() && queued_.front().second.deadline <= now) {
    expire(queued_.front().second, false);
    queued_.pop_front();
  }
}

void CatalogSession::decide(const session::Decided& decided, CatalogSessionReady& ready) {
  auto node = waiting_.extract(decided.number);
  if (node.empty() || !node.mapped().done) return;
  Result<catalog::Outcome> result = no_session();
  if (decided.octets) {
    auto outcomes = decode_catalog_outcomes(*decided.octets);
    if (!outcomes)
      result = std::unexpected(outcomes.error());
    else if (outcomes->size() == 1)
      result = std::move(outcomes->front());
    else
      result = fail(ReplyCode::internal_error, "malformed catalog outcome");
  }
  ready.answers.push_back(
      [done = std::move(node.mapped().done), result = std::move(result)] { done(result); });
}

void CatalogSession::end(CatalogSessionReady& ready) {
  ready.ended = true;
  for (auto& [payload, waiting] : std::exchange(queued_, {}))
    ready.answers.push_back([done = std::move(waiting.done)] { done(no_session()); });
}

CatalogSessionReady CatalogSession::take_ready() {
  CatalogSessionReady ready;
  ready.answers = std::exchange(late_, {});
  session::ClientReady stream = stream_.take_ready();
  for (session::Happening& happening : stream.happenings) {
    if (auto* decided = std::get_if<session::Decided>(&happening)) decide(*decided, ready);
    if (auto* seek = std::get_if<session::SeekLeader>(&happening)) ready.seek = seek->hint;
    if (std::holds_alternative<session::SessionEnded>(happening)) end(ready);
  }
  send_queued();
  ready.messages = std::move(stream.messages);
  session::ClientReady more = stream_.take_ready();
  for (session::ToHost& message : more.messages)
    ready.messages.push_back(std::move(message));
  return ready;
}

}  // namespace warren::catalog_group
