// Keeps an import from opening a login such as guest/guest to other hosts. An export does not say
// that its user could connect only from the source's own machine. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <span>
#include <string>

#include "broker/catalog/snapshot.h"

namespace warren::http {

// `user` is an entry of the section "users". If its hash would open such a login, it gets the
// user's present password instead, or none. Returns a warning then, and otherwise an empty string.
std::string withhold_well_known_password(const catalog::Snapshot& catalog,
                                         std::span<const std::string> loopback_users,
                                         boost::json::object& user);

}  // namespace warren::http
