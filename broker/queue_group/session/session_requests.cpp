#include "broker/queue_group/session/session_requests.h"

#include <algorithm>
#include <utility>

namespace warren::queue_group {

namespace {

using session::ClientStream;

template <typename... Kinds>
bool is_one_of(const StreamRequest& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

QueueId queue_of_request(const StreamRequest& request) {
  if (const auto* consume = std::get_if<ConsumeRequest>(&request)) return consume->consumer.queue;
  if (const auto* fetch = std::get_if<FetchRequest>(&request)) return fetch->get.queue;
  if (const auto* browse = std::get_if<BrowseRequest>(&request)) return browse->queue;
  const auto* counts = std::get_if<CountsRequest>(&request);
  return counts != nullptr ? counts->queue : QueueId();
}

bool is_superseded_by_claims(const StreamRequest& request) {
  if (const auto* move = std::get_if<MoveRequest>(&request))
    return move->question == MoveQuestion::claim;
  return is_one_of<TakenRequest, PrefetchRequest, LimitRequest, queue::Unseen>(request);
}

bool follows_batches(const StreamRequest& request) {
  if (const auto* fetch = std::get_if<FetchRequest>(&request)) return fetch->get.follows_acks;
  return is_one_of<CountsRequest, BrowseRequest, ScanRequest, LinkRequest>(request);
}

bool waits_long(const StreamRequest& request) {
  if (const auto* pull = std::get_if<PullRequest>(&request)) return pull->messages == 0;
  return is_one_of<DemandRequest>(request);
}

}  // namespace

Error no_leader() {
  return {ReplyCode::internal_error,
          "the queue's leader did not answer, so the outcome is unknown: check that a quorum of "
          "its replicas is running"};
}

void SessionRequests::ask(const StreamRequest& request, Replied replied, BootTime now,
                          std::uint64_t key) {
  if (!replied) replied = [](const Result<StreamReply>&, bool, BootTime) {};
  if (stream_.phase() == ClientStream::Phase::ended || !stream_.may_request())
    return refused_.push_back(std::move(replied));
  const auto order = follows_batches(request) ? ClientStream::RequestOrder::after_batches
                                              : ClientStream::RequestOrder::at_once;
  const session::RequestId id = stream_.request(encode_request(request), order);
  if (key != 0) by_key_.emplace(key, id);
  asked_[id] = {.deadline = now + time_limit_,
                .key = key,
                .claimed = is_superseded_by_claims(request),
                .replied = std::move(replied),
                .queue = queue_of_request(request),
                .long_wait = waits_long(request) ? long_wait_ : nullptr};
}

void SessionRequests::on_reply(const session::Reply& reply, BootTime now) {
  const auto asked = asked_.extract(reply.id);
  if (!asked) return;
  by_key_.erase({asked.mapped().key, reply.id});
  asked.mapped().replied(decode_reply(reply.payload), asked.mapped().given_up, now);
}

bool SessionRequests::waits_for(QueueId queue) const {
  return std::ranges::any_of(asked_,
                             [queue](const auto& one) { return one.second.queue == queue; });
}

void SessionRequests::give_up(std::uint64_t key) {
  for (auto at = by_key_.lower_bound({key, session::RequestId()});
       at != by_key_.end() && at->first == key; ++at)
    asked_.at(at->second).given_up = true;
}

// The claims carry the same information and are newer, so a request resent after them would undo
// them. Its caller is answered after the deliveries of the lost stream.
void SessionRequests::forget_claimed(BootTime now) {
  std::erase_if(asked_, [&](const auto& item) {
    const auto& [id, asked] = item;
    if (!asked.claimed) return false;
    stream_.forget(id);
    by_key_.erase({asked.key, id});
    asked.replied(std::unexpected(no_leader()), asked.given_up, now);
    return true;
  });
}

void SessionRequests::on_ended() {
  by_key_.clear();
  for (auto& [id, asked] : std::exchange(asked_, {}))
    if (!asked.given_up) refused_.push_back(std::move(asked.replied));
}

// A timed-out request that may be in flight is only marked as abandoned. Any other is removed, and
// the next attach corrects any effect that it had on the leader.
void SessionRequests::tick(BootTime now) {
  for (const Replied& replied : std::exchange(refused_, {}))
    replied(
        host_is_gone_
            ? fail(ReplyCode::not_found,
                   "the transient queue was deleted, because its node stopped or was declared dead")
            : std::unexpected(no_leader()),
        false, now);
  for (auto at = asked_.begin(); at != asked_.end() && at->second.deadline <= now;) {
    const auto late = at++;
    if (std::exchange(late->second.given_up, true)) continue;
    late->second.replied(std::unexpected(no_leader()), false, now);
    if (stream_.phase() == ClientStream::Phase::flowing) continue;
    stream_.forget(late->first);
    by_key_.erase({late->second.key, late->first});
    asked_.erase(late);
  }
}

}  // namespace warren::queue_group
