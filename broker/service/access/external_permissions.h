// ExternalPermissions: one client's access to an auth::Authorizer. It requests the decisions that
// the authorizer does not have at once, and caches the latest ones.
//
// A check without a decision counts as denied. Its caller may wait for the decision and repeat the
// whole call. Only one request is pending at a time, and the caller that has waited longest goes
// first, so a call that needs several decisions obtains them before the cache drops any. After a
// few decisions the caller goes to the end of the line, so that a busy channel cannot starve the
// others.
//
// Owned by the client's Permissions; lives on its reactor.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/authorizer.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/callback_guard.h"

namespace warren::service {

class ExternalPermissions {
 public:
  ExternalPermissions(runtime::Scheduler& reactor, std::shared_ptr<auth::Authorizer> authorizer)
      : reactor_(reactor), authorizer_(std::move(authorizer)) {}

  bool allows(const auth::AccessRequest& request);
  // Returns whether any check since the previous call has lacked a decision.
  bool take_undecided() { return std::exchange(undecided_, false); }
  // REQUIRES: take_undecided() has just returned true.
  void when_decided(std::function<void()> retry);
  void expire_decisions(BootTime now);
  // Forgets the cached decisions. Callers that are waiting keep their place.
  void replace_authorizer(std::shared_ptr<auth::Authorizer> authorizer);

 private:
  struct Decision {
    auth::Resource resource;
    auth::Access access;
    std::string vhost, name, routing_key;
    std::vector<std::string> extra_routing_keys;
    BootTime requested_at;
    bool allowed = false;

    bool answers(const auth::AccessRequest& request) const;
  };

  void request_decision(const auth::AccessRequest& request);
  void on_decided(Decision decision);

  runtime::Scheduler& reactor_;
  std::shared_ptr<auth::Authorizer> authorizer_;
  std::vector<Decision> decisions_;  // the oldest first
  std::deque<std::function<void()>> waiting_;
  int requests_in_a_row_ = 0;  // by the first waiting caller
  bool is_requesting_ = false, is_retrying_ = false, undecided_ = false;
  CallbackGuard guard_;
};

}  // namespace warren::service
