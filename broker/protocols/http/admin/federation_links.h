// /api/federation-links, as in RabbitMQ's federation management plugin: the status of links, and
// their restart. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/inspect/link_rows.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// Without an upstream there are no links, and no node needs to be asked.
bool has_upstreams(const catalog::Snapshot& catalog);

// The links in the request's vhost, or else in all that its user may look into. As in RabbitMQ,
// only monitoring users see links.
boost::asio::awaitable<std::vector<inspect::FederationLink>> visible_links(Context& context,
                                                                           const Request& request);

}  // namespace warren::http
