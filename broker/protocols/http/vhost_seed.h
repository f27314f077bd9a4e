// What a node's settings give a new virtual host, as a file of definitions. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <string>

#include "broker/catalog/snapshot.h"
#include "broker/config/vhost_defaults.h"

namespace warren::http {

// Empty: nothing. A user that the catalog has keeps its password and tags.
boost::json::object vhost_seed(const config::VhostDefaults& defaults,
                               const catalog::Snapshot& catalog, const std::string& vhost);

}  // namespace warren::http
