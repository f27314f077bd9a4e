// LinkSurvey: which of a vhost's federation upstreams the destination can take over. It changes
// neither broker. Calls block.
#pragma once

#include <string>
#include <vector>

#include "broker/migration/handover/context.h"

namespace warren::migration {

bool policy_federates(const json::value& policy);
// The row that the destination gets for one of the source's upstreams.
json::value upstream_successor(const HandoverContext& context, json::value row);

struct LinkSurvey {
  struct Left {
    json::value row;
    std::string reason;
  };

  json::array upstreams;  // those that can move
  json::array links;      // their connected links, if the source lists them
  std::vector<Left> left;
  bool has_exchange_links = false;
  json::object inherited;    // the values of federation::inherited_links_member, by upstream
  std::string cluster_name;  // that the destination gets for the exchange links

  // `policies` are the source's that federate in `vhost`. With `is_imported`, the destination must
  // have them too.
  static Outcome<LinkSurvey> of(const HandoverContext& context, const std::string& vhost,
                                const json::array& policies, bool is_imported);
  void leave_all(const std::string& reason);
};

}  // namespace warren::migration
