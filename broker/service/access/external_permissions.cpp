#include "broker/service/access/external_permissions.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <optional>

namespace warren::service {

namespace {
// The size and the lifetime of the permission cache that RabbitMQ keeps for a channel.
constexpr std::size_t cached_decisions = 12;
constexpr std::chrono::seconds decision_lifetime{60};
// No call needs more.
constexpr int max_decisions_of_a_call = 3;
}  // namespace

bool ExternalPermissions::Decision::answers(const auth::AccessRequest& request) const {
  return resource == request.resource && access == request.access && name == request.name &&
         vhost == request.vhost && routing_key == request.routing_key &&
         std::ranges::equal(extra_routing_keys, request.extra_routing_keys);
}

bool ExternalPermissions::allows(const auth::AccessRequest& request) {
  if (const std::optional<bool> allowed = authorizer_->check_now(request)) return *allowed;
  for (const Decision& decision : decisions_)
    if (decision.answers(request)) return decision.allowed;
  undecided_ = true;
  if (!std::exchange(is_requesting_, true)) request_decision(request);
  return false;
}

void ExternalPermissions::request_decision(const auth::AccessRequest& request) {
  Decision pending{request.resource,
                   request.access,
                   std::string(request.vhost),
                   std::string(request.name),
                   std::string(request.routing_key),
                   {request.extra_routing_keys.begin(), request.extra_routing_keys.end()},
                   reactor_.now()};
  auto decided = guard_.guard([this, pending = std::move(pending)](bool allowed) mutable {
    pending.allowed = allowed;
    on_decided(std::move(pending));
  });
  authorizer_->check(request, runtime::posting<bool>(reactor_, std::move(decided)));
}

void ExternalPermissions::when_decided(std::function<void()> retry) {
  if (is_retrying_ && ++requests_in_a_row_ <= max_decisions_of_a_call)
    return waiting_.push_front(std::move(retry));
  if (is_retrying_) requests_in_a_row_ = 0;
  waiting_.push_back(std::move(retry));
}

void ExternalPermissions::on_decided(Decision decision) {
  if (decisions_.size() == cached_decisions) decisions_.erase(decisions_.begin());
  decisions_.push_back(std::move(decision));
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

void ExternalPermissions::replace_authorizer(std::shared_ptr<auth::Authorizer> authorizer) {
  authorizer_ = std::move(authorizer);
  decisions_.clear();
}

void ExternalPermissions::expire_decisions(BootTime now) {
  std::erase_if(decisions_, [now](const Decision& decision) {
    return now - decision.requested_at >= decision_lifetime;
  });
}

}  // namespace warren::service
