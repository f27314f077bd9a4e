// A parsed request to the HTTP API, and its response. Plain values: any thread.
#pragma once

#include <boost/json/value.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/auth/identity.h"
#include "broker/net/browser_fields.h"
#include "broker/net/connection_info.h"

namespace warren::http {

class BodyStream;
class Reservation;
struct RequestBudget;

struct Request {
  std::string method;
  // Decoded segments below /api, without a trailing empty one.
  std::vector<std::string> path;
  std::map<std::string, std::string> query;  // decoded
  std::string authorization;                 // the raw header
  std::string body;
  net::ConnectionInfo connection;
  // Its share of the server's memory budget. Use it on the server's reactor only, and only until
  // the response has been sent. Null: the node made this request itself.
  Reservation* memory = nullptr;
  std::shared_ptr<RequestBudget> budget;  // for work that outlives the request
  std::function<bool()> client_has_left;  // valid as long as `memory`
  // For evictable(). Valid as long as `memory`; may be null.
  std::function<void(bool)> set_evictable;
  net::BrowserFields browser;
  // Filled in by the router.
  auth::Identity user;
  std::optional<auth::Identity> on_behalf_of;  // the user before as_node(), for the audit log
  // Set if the user has an authorizer: the vhosts that it allows, of those that the request
  // concerns.
  std::shared_ptr<const std::set<std::string>> authorized_vhosts;
  std::map<std::string, std::string> part;  // path parameters, such as "vhost" for ":vhost"

  // A path or query parameter; empty if absent.
  std::string at(const std::string& name) const;
  std::optional<std::string> query_value(const std::string& name) const;
  // True if the response must keep the bytes of names that are not UTF-8.
  bool wants_escaped_bytes() const;
  bool is_administrator() const;
  bool is_policymaker() const;
  bool is_monitor() const;  // sees all vhosts and everyone's connections
};

struct Response {
  unsigned status = 200;
  boost::json::value body;    // null: no body
  std::string location = "";  // the Location header; empty: none
  std::vector<std::pair<std::string, std::string>> headers = {};
  std::string text = "";  // replaces `body`; JSON unless `headers` has a Content-Type
  std::shared_ptr<BodyStream> rest = nullptr;  // streamed after `text`; may be null
};

// Parses a request target such as "/api/queues/%2F?page=1". Empty if it is malformed or not below
// /api.
std::optional<Request> parse_target(std::string_view target);

// {"error": …, "reason": …}, as in RabbitMQ.
Response error_response(unsigned status, std::string_view error, std::string_view reason);
Response not_found();
Response not_authorised(std::string_view reason);
Response bad_request(std::string_view reason);

// The same request made by the node itself, which needs no permissions.
Request as_node(Request request);

}  // namespace warren::http
