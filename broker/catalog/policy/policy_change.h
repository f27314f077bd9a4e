// PolicyChange: the queues and exchanges that would be affected if one policy were put or deleted.
// It changes nothing. Pure: any thread.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "broker/catalog/policy/policy_book.h"
#include "broker/catalog/snapshot.h"

namespace warren::catalog {

class PolicyChange {
 public:
  // An object to which the policy applies before the change, after it, or both.
  template <typename Info>
  struct Affected {
    const Info* info;
    // The policies of the same kind, operator's or user's, that apply to it. Null: none.
    const PolicyInfo* before;
    const PolicyInfo* after;
  };

  // `catalog` must outlive the change, and both must outlive what it returns.
  PolicyChange(const Snapshot& catalog, const PutPolicy& put);
  PolicyChange(const Snapshot& catalog, const DeletePolicy& deletion);

  const PolicyBook& policies_after() const { return after_; }
  bool is_changed_policy(const PolicyInfo* policy) const {
    return policy != nullptr && policy->name == name_;
  }

  // Both are sorted by name.
  std::vector<Affected<QueueInfo>> queues() const;
  std::vector<Affected<ExchangeInfo>> exchanges() const;
  // The number of queues that the policy matches, but to which another one would apply.
  std::size_t outranked_queues() const;

 private:
  template <typename Info>
  void add_if_affected(const Info& info, std::vector<Affected<Info>>& found) const;
  const PolicyInfo* of_same_kind(const MatchingPolicies& policies) const {
    return of_operator_ ? policies.of_operator : policies.user;
  }

  const Snapshot& catalog_;
  std::string vhost_, name_;
  bool of_operator_;
  PolicyBook after_;
  PolicyBook alone_;  // has only the new policy
};

}  // namespace warren::catalog
