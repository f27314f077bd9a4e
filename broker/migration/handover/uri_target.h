// UriTarget: what the URIs of an upstream, or of one end of a shovel, mean at the source, and what
// they would mean at the destination. Host names are compared, not resolved.
#pragma once

#include <string>

#include "broker/migration/handover/context.h"

namespace warren::migration {

struct UriTarget {
  std::string vhost;
  bool has_host = false;
  bool is_at_source = false;
  bool moves = false;     // it is a vhost of the source that is or was migrated
  json::value successor;  // the URIs for the destination
  std::string obstacle;   // why the destination cannot use them

  // `uris` is a string or a list. Blocks if one of them names a certificate file.
  static UriTarget of(const HandoverContext& context, const json::value& uris,
                      const std::string& default_vhost);
};

}  // namespace warren::migration
