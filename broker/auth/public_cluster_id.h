// The id by which federation links tell apart clusters of the same name. Pure: any thread.
#pragma once

#include <string>

#include "broker/auth/password.h"
#include "broker/catalog/snapshot.h"
#include "broker/catalog/topics/topic_directory.h"

namespace warren::auth {

// Clients get it before they log in, so it is a hash: the id itself is the key of SCRAM's decoys.
inline std::string public_cluster_id(const catalog::Snapshot& catalog) {
  const std::string hash =
      hash_password(std::to_string(catalog::original_cluster_id(catalog)), "site");
  return hash.substr(8, 16);  // after the salt
}

}  // namespace warren::auth
