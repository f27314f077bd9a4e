// TopicAccess: decides whether a request's user may read or write MQTT topics in the path's vhost,
// with the permissions that an MQTT client needs to subscribe or publish to each. Administrators
// may do both. Owned by the request's coroutine; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <memory>
#include <string>

#include "broker/auth/authorizer.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/service/access/permissions.h"

namespace warren::http {

class TopicAccess {
 public:
  // `request` must outlive it. REQUIRES: the node has a catalog.
  TopicAccess(const Context& context, const Request& request);

  // The permission on the MQTT exchange, without which no topic is allowed.
  boost::asio::awaitable<auth::Decision> to_exchange(auth::Access access) const;
  // The topic permission alone.
  boost::asio::awaitable<auth::Decision> to_topic(auth::Access access, std::string topic);

 private:
  const config::Settings& settings_;
  const Request& request_;
  const std::shared_ptr<const catalog::Snapshot> catalog_;
  service::Permissions permissions_;
};

}  // namespace warren::http
