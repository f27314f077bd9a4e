// GET /api/health/checks/…, and /api/warren/ready without a login: 200 with {"status": "ok"}, or
// 503 with the reason.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <cctype>
#include <charconv>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/protocols/http/collect.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

Response ok(json::object more = {}) {
  more["status"] = "ok";
  return {200, std::move(more)};
}

Response failed(std::string_view reason, json::object more = {}) {
  more["status"] = "failed";
  more["reason"] = reason;
  return {503, std::move(more)};
}

json::array alarms_of(const std::vector<inspect::Node>& nodes) {
  json::array alarms;
  for (const inspect::Node& node : nodes) {
    if (node.memory_alarm)
      alarms.push_back(json::object{{"node", node.name}, {"resource", "memory"}});
    if (node.disk_alarm) alarms.push_back(json::object{{"node", node.name}, {"resource", "disk"}});
  }
  return alarms;
}

// Would the group have no majority without that node?
bool depends_on(const inspect::Group& group, std::string_view node,
                const std::set<std::string>& running) {
  std::size_t voters = 0, others = 0;
  bool is_there = false;
  // Only a leader knows who answers: the lost disk of a running node does not.
  const bool is_led = std::ranges::any_of(group.members, &inspect::GroupMember::online);
  for (const inspect::GroupMember& member : group.members) {
    if (!member.voter) continue;
    ++voters;
    if (member.name == node)
      is_there = true;
    else if (running.contains(member.name) && (member.online || !is_led))
      ++others;
  }
  return is_there && voters > 1 && others <= voters / 2;
}

std::string lower(std::string text) {
  std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
  return text;
}

}  // namespace

boost::asio::awaitable<Response> get_ready_to_serve_clients(inspect::Inspector& inspector,
                                                            Request) {
  const std::string reason = inspector.not_serving_reason();
  co_return reason.empty() ? ok() : failed(reason);
}

boost::asio::awaitable<Response> get_ready(inspect::Inspector& inspector, Request request) {
  return get_ready_to_serve_clients(inspector, std::move(request));
}

boost::asio::awaitable<Response> get_alarms(inspect::Inspector& inspector, Request) {
  json::array alarms = alarms_of(co_await collect<inspect::Node>(inspector, ""));
  if (alarms.empty()) co_return ok();
  co_return failed("There are alarms in effect in the cluster", {{"alarms", std::move(alarms)}});
}

boost::asio::awaitable<Response> get_local_alarms(inspect::Inspector& inspector, Request) {
  const inspect::Status status = co_await collect_status(inspector);
  json::array alarms = alarms_of({status.self});
  if (alarms.empty()) co_return ok();
  co_return failed("There are alarms in effect on the node", {{"alarms", std::move(alarms)}});
}

boost::asio::awaitable<Response> get_port_listener(inspect::Inspector& inspector, Request request) {
  const std::string text = request.at("port");
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size())
    co_return bad_request("a port is a number up to 65535");
  const inspect::Status status = co_await collect_status(inspector);
  json::array ports;
  for (const inspect::Listener& listener : status.listeners) {
    if (listener.port == port) co_return ok({{"port", port}});
    ports.push_back(listener.port);
  }
  co_return failed("No active listener", {{"missing", port}, {"ports", std::move(ports)}});
}

boost::asio::awaitable<Response> get_protocol_listener(inspect::Inspector& inspector,
                                                       Request request) {
  const inspect::Status status = co_await collect_status(inspector);
  json::array protocols;
  for (const inspect::Listener& listener : status.listeners) {
    const std::string asked = lower(request.at("protocol"));
    if (listener.protocol == asked || (listener.protocol == "amqp" && asked == "amqp0-9-1"))
      co_return ok({{"protocol", request.at("protocol")}});
    protocols.push_back(json::value(listener.protocol));
  }
  co_return failed("No active listener",
                   {{"missing", request.at("protocol")}, {"protocols", std::move(protocols)}});
}

boost::asio::awaitable<Response> get_quorum_critical(inspect::Inspector& inspector, Request) {
  const inspect::Status status = co_await collect_status(inspector);
  std::set<std::string> running;
  for (const inspect::Node& node : co_await collect<inspect::Node>(inspector, ""))
    if (node.running) running.insert(node.name);
  std::set<GroupId> groups;
  for (const inspect::Group& group : co_await collect<inspect::Group>(inspector, ""))
    if (depends_on(group, status.node, running)) groups.insert(group.id);
  if (groups.empty()) co_return ok();
  json::array queues;
  for (const inspect::Queue& queue : co_await collect<inspect::Queue>(inspector, ""))
    if (groups.contains(queue.group))
      queues.push_back(json::object{
          {"name", queue.name},
          {"virtual_host", queue.vhost},
          {"readable_name", fmt::format("queue '{}' in vhost '{}'", queue.name, queue.vhost)},
          {"type", "rabbit_quorum_queue"}});
  co_return failed(
      "There are quorum queues that would lose their quorum if the target node is shut down",
      {{"queues", std::move(queues)}});
}

}  // namespace warren::http
