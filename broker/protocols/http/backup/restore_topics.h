// The topics that `warrenctl restore` replaces. The server's reactor.
#pragma once

#include <expected>

#include "broker/catalog/topics/topic_directory.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// The topic with the vhost and the id of the request's path, if a restore has locked it.
std::expected<catalog::Topic, Response> locked_topic(const catalog::Snapshot& catalog,
                                                     const Request& request);

}  // namespace warren::http
