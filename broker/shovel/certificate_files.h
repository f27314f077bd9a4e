// Restricts the files that a shovel's URI may name. A policymaker could otherwise log in elsewhere
// with the node's own key, or learn which files exist. Pure: any thread.
#pragma once

#include <string>

#include "broker/amqp_client/uri.h"
#include "broker/shovel/outcome.h"

namespace warren::shovel {

// Resolves relative paths against `directory`, and fails if a file is not below it. Symbolic links
// there are followed, because only the operator can create them. An empty directory allows none.
Outcome<amqp_client::Uri> with_files_in(const std::string& directory, amqp_client::Uri uri);

}  // namespace warren::shovel
