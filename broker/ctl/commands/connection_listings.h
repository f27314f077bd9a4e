// The listings of connections: of all protocols, and of each one.
#pragma once

#include <vector>

#include "broker/ctl/commands/listings.h"

namespace warren::ctl {

Listing list_connections();
Listing list_amqp10_connections();
// One for each plugin that has a listing.
std::vector<Listing> list_plugin_connections();

}  // namespace warren::ctl
