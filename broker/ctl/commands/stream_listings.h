// The listings of the stream protocol's connections, publishers, consumers and groups.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "broker/ctl/commands/listings.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

std::vector<Listing> stream_listings();

// The API path of the group that --stream and --reference name. An error is an exit code, and has
// been printed.
std::expected<std::string, int> consumer_group_path(const Options& options);
Missing no_consumer_group(const Options& options);

}  // namespace warren::ctl
