#include "broker/service/access/external_permissions.h"

#include <algorithm>
#include <chrono>
#include <string_view>

namespace warren::service {

namespace {

constexpr std::string_view outage_prefix = "the authentication back end is unavailable, so ";
// Enough for a publish. A call that needs more decisions takes several turns.
constexpr int max_decisions_in_a_row = 3;
constexpr std::size_t max_held_answers = 16;
constexpr std::chrono::seconds answer_lifetime{1};
// While a request is pending, its caller may still need the earlier answers.
constexpr std::chrono::minutes awaited_answer_lifetime{1};
// One client must not fill a back end's queue.
constexpr int max_pending_renewals = 8;

void write_grant_key(const auth::AccessRequest& request, std::string_view routing_key,
                     std::string& key) {
  const std::string_view name =
      request.resource == auth::Resource::vhost ? request.vhost : request.name;
  const auto size = static_cast<std::uint32_t>(name.size());
  key.assign({static_cast<char>(request.resource), static_cast<char>(request.access),
              static_cast<char>(size), static_cast<char>(size >> 8), static_cast<char>(size >> 16),
              static_cast<char>(size >> 24)});
  key.append(name).append(routing_key);
}

std::vector<std::string> grant_keys_of(const auth::AccessRequest& request) {
  std::vector<std::string> keys;
  write_grant_key(request, request.routing_key, keys.emplace_back());
  for (const std::string& routing_key : request.extra_routing_keys)
    write_grant_key(request, routing_key, keys.emplace_back());
  return keys;
}

}  // namespace

bool is_due_to_outage(const Error& error) {
  return error.text.starts_with(outage_prefix);
}

bool ExternalPermissions::allows(const auth::AccessRequest& request) {
  if (const std::optional<bool> allowed = authorizer_->check_now(request)) return *allowed;
  if (is_granted(request, request.routing_key) &&
      std::ranges::all_of(request.extra_routing_keys, [&](const std::string& key) {
        return is_granted(request, key);
      })) [[likely]]
    return true;
  return allows_without_grant(request);
}

bool ExternalPermissions::is_granted(const auth::AccessRequest& request,
                                     std::string_view routing_key) {
  write_grant_key(request, routing_key, key_);
  const GrantCache::State state = grants_.find(key_, now_);
  if (state == GrantCache::State::due && renewals_ < max_pending_renewals) {
    ++renewals_;
    grants_.on_requested(key_);
    request_decision({request.vhost, request.resource, request.access, request.name, routing_key},
                     true);
  }
  return state != GrantCache::State::absent;
}

bool ExternalPermissions::allows_without_grant(const auth::AccessRequest& request) {
  const auto answer = std::ranges::find(answers_, grant_keys_of(request), &Answer::keys);
  if (answer != answers_.end()) {
    met_outage_ |= answer->decision == auth::Decision::unavailable;
    return answer->decision == auth::Decision::allowed;
  }
  undecided_ = true;
  if (!std::exchange(is_requesting_, true)) request_decision(request, false);
  return false;
}

// All callers that have waited for a failed request get its outcome.
void ExternalPermissions::begin_call() {
  undecided_ = met_outage_ = false;
  if (!is_retrying_ && !answers_.empty())
    std::erase_if(answers_, [](const Answer& answer) { return answer.has_failed_call; });
}

std::optional<Result<void>> ExternalPermissions::end_call(Result<void> result) {
  const bool undecided = std::exchange(undecided_, false);
  const bool met_outage = std::exchange(met_outage_, false);
  if (result) return result;
  if (undecided) return std::nullopt;
  Error& error = result.error();
  if (!met_outage ||
      (error.code != ReplyCode::access_refused && error.code != ReplyCode::not_allowed))
    return result;
  error.text.insert(0, outage_prefix);
  for (Answer& answer : answers_)
    answer.has_failed_call = answer.decision == auth::Decision::unavailable;
  return result;
}

void ExternalPermissions::request_decision(const auth::AccessRequest& request, bool is_renewal) {
  Request pending{grant_keys_of(request), reactor_.now(), generation_, is_renewal};
  auto decided =
      guard_.guard([this, pending = std::move(pending)](auth::Decision decision) mutable {
        on_decided(std::move(pending), decision);
      });
  authorizer_->check(request, runtime::posting<auth::Decision>(reactor_, std::move(decided)));
}

void ExternalPermissions::when_decided(std::function<void()> retry) {
  if (is_retrying_ && ++requests_in_a_row_ <= max_decisions_in_a_row)
    return waiting_.push_front(std::move(retry));
  if (is_retrying_) requests_in_a_row_ = 0;
  waiting_.push_back(std::move(retry));
}

void ExternalPermissions::on_decided(Request request, auth::Decision decision) {
  now_ = reactor_.now();
  const bool is_renewal = request.is_renewal;
  if (request.generation == generation_) remember(std::move(request), decision);
  if (is_renewal)
    --renewals_;
  else
    retry_waiting();
}

// A refusal does not say which of several routing keys it concerns, so it ends all their grants.
void ExternalPermissions::remember(Request request, auth::Decision decision) {
  using enum auth::Decision;
  for (const std::string& key : request.keys) {
    if (decision == allowed) grants_.on_allowed(key, request.requested_at);
    if (decision == refused) grants_.on_refused(key);
    if (decision == unavailable) grants_.on_unavailable(key, now_);
  }
  if (request.is_renewal && decision != refused) return;
  std::erase_if(answers_, [&](const Answer& answer) { return answer.keys == request.keys; });
  if (answers_.size() == max_held_answers) answers_.erase(answers_.begin());
  answers_.push_back({std::move(request.keys), now_, decision});
}

void ExternalPermissions::retry_waiting() {
  is_requesting_ = false;
  is_retrying_ = true;
  while (!is_requesting_ && !waiting_.empty()) {
    const std::function<void()> retry = std::move(waiting_.front());
    waiting_.pop_front();
    retry();
    if (!is_requesting_) requests_in_a_row_ = 0;
  }
  is_retrying_ = false;
}

void ExternalPermissions::on_tick(BootTime now) {
  now_ = now;
  grants_.expire(now);
  const BootTime lifetime = is_requesting_ ? awaited_answer_lifetime : answer_lifetime;
  std::erase_if(answers_,
                [&](const Answer& answer) { return now - answer.received_at >= lifetime; });
  if (answers_.empty()) answers_.shrink_to_fit();
}

bool ExternalPermissions::take_recheck() {
  if (now_ < recheck_at_) return false;
  recheck_at_ = now_ + recheck_period_;
  return true;
}

void ExternalPermissions::replace_authorizer(std::shared_ptr<auth::Authorizer> authorizer) {
  authorizer_ = std::move(authorizer);
  ++generation_;
  recheck_at_ = now_;
  grants_.clear();
  answers_.clear();
}

}  // namespace warren::service
