// Passes the upstream queues of exchange links to another cluster, in a restore or a migration. The
// links' records are never exported, so only the names are passed. The server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <string>
#include <utility>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// The values of federation::inherited_links_member, by vhost and upstream.
using InheritableLinks = std::map<std::pair<std::string, std::string>, boost::json::array>;

// Any thread.
InheritableLinks inheritable_links(const catalog::Snapshot& catalog);

// Stores a record for each of `links`, for the upstream that `request` names. REQUIRES: it is
// stored with the value `upstream`, and is paused.
boost::asio::awaitable<Response> inherit_links(Context& context, Request request,
                                               boost::json::value upstream,
                                               boost::json::array links);

// True if a node of release 0.5.0, or a rollback to it, would delete upstream queues after a
// rename.
bool rename_loses_backlog(const catalog::Snapshot& catalog);

}  // namespace warren::http
