// Predicts which links a change of policies would end, for its preview. Pure: any thread.
#pragma once

#include <vector>

#include "broker/catalog/policy/policy_book.h"
#include "broker/catalog/snapshot.h"
#include "broker/federation/link_spec.h"

namespace warren::federation {

struct EndedLink {
  LinkSpec spec;
  // Also true if that depends on what only the upstream knows.
  bool deletes_backlog = false;
};

// Those that delete their backlog come first.
std::vector<EndedLink> links_ended_by(const catalog::PolicyBook& policies,
                                      const catalog::Snapshot& catalog);

}  // namespace warren::federation
