// ExternalPermissions: one client's access to an auth::Authorizer. It requests the decisions that
// the authorizer does not have at once, keeps the grants in a GrantCache, and renews those that are
// in use in the background.
//
// A check without a decision counts as denied. Its caller may wait for the decision and repeat the
// whole call. Callers wait for only one request at a time, and the one that has waited longest goes
// first. After a few decisions it goes to the end of the line, so that a busy channel cannot starve
// the others. The latest answers are held for about a second, so a call that needs several of them
// completes whatever the cache keeps. An outage is held only until it has failed a call.
//
// Owned by the client's Permissions; lives on its reactor.
#pragma once

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/auth/authorizer.h"
#include "broker/base/result.h"
#include "broker/runtime/scheduler.h"
#include "broker/service/access/grant_cache.h"
#include "broker/service/callback_guard.h"

namespace warren::service {

// Whether access was denied only because the authorizer's server is unavailable.
bool is_due_to_outage(const Error& error);
// Whether the result of a repeated check ends what an earlier one has granted.
inline bool is_revocation(const Result<void>& allowed) {
  return !allowed && !is_due_to_outage(allowed.error());
}

class ExternalPermissions {
 public:
  ExternalPermissions(runtime::Scheduler& reactor, std::shared_ptr<auth::Authorizer> authorizer,
                      const GrantCache::Limits& limits,
                      std::shared_ptr<std::atomic<std::size_t>> shared_usage)
      : reactor_(reactor),
        authorizer_(std::move(authorizer)),
        grants_(limits, std::move(shared_usage)),
        now_(reactor.now()),
        recheck_period_(std::max<Milliseconds>(limits.lifetime / 4, std::chrono::seconds(1))),
        recheck_at_(now_ + recheck_period_) {}

  // REQUIRES: all requests for queues, exchanges and topics name the same vhost.
  bool allows(const auth::AccessRequest& request);
  // These enclose the checks of one call. end_call() returns nothing if the call has failed while a
  // check lacked a decision.
  void begin_call();
  std::optional<Result<void>> end_call(Result<void> result);
  // REQUIRES: end_call() has just returned nothing.
  void when_decided(std::function<void()> retry);
  bool is_waiting() const { return !waiting_.empty(); }
  // Checks use this time, so that a message costs no reading of the clock.
  void on_tick(BootTime now);
  BootTime now() const { return now_; }
  // Changes with each replace_authorizer().
  std::uint64_t generation() const { return generation_; }
  // A server does not report its changes, so permissions in continuous use are checked several
  // times in a grant's lifetime. Returns true once for each of these, and for a new authorizer.
  bool take_recheck();
  // Forgets all decisions. Callers that are waiting keep their place.
  void replace_authorizer(std::shared_ptr<auth::Authorizer> authorizer);

 private:
  struct Request {
    std::vector<std::string> keys;  // one for each routing key
    BootTime requested_at;
    std::uint64_t generation = 0;
    bool is_renewal = false;
  };
  struct Answer {
    std::vector<std::string> keys;
    BootTime received_at;
    auth::Decision decision;
    bool has_failed_call = false;
  };

  bool is_granted(const auth::AccessRequest& request, std::string_view routing_key);
  bool allows_without_grant(const auth::AccessRequest& request);
  void request_decision(const auth::AccessRequest& request, bool is_renewal);
  void on_decided(Request request, auth::Decision decision);
  void remember(Request request, auth::Decision decision);
  void retry_waiting();

  runtime::Scheduler& reactor_;
  std::shared_ptr<auth::Authorizer> authorizer_;
  std::uint64_t generation_ = 0;  // counts the replacements of the authorizer
  GrantCache grants_;
  std::vector<Answer> answers_;  // the oldest first
  std::string key_;              // reused, so that a message costs no allocation
  BootTime now_;
  const Milliseconds recheck_period_;
  BootTime recheck_at_;
  std::deque<std::function<void()>> waiting_;
  int requests_in_a_row_ = 0;  // by the first waiting caller
  int renewals_ = 0;           // that are pending
  bool is_requesting_ = false, is_retrying_ = false;
  bool undecided_ = false, met_outage_ = false;  // in the current call
  CallbackGuard guard_;
};

}  // namespace warren::service
