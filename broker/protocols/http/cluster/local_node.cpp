// /api/warren/node: the state, settings, log and resource limits of the node that receives the
// request, and the commands that stop and start it. See docs/operate/command-line.md.
#include <algorithm>
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <fstream>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/config/effective.h"
#include "broker/config/plugins/all_plugins.h"
#include "broker/config/settings.h"
#include "broker/config/values.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/routes.h"
#include "broker/runtime/log.h"
#include "broker/runtime/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Bounded because the file is read on the reactor.
constexpr std::uint64_t max_log_bytes = 1 << 20;

// Larger than any disk, and small enough that sums of limits cannot overflow.
constexpr double max_limit = 1e18;

// Reads `name` in bytes, or `name`_relative as a multiple of the machine's memory.
std::expected<std::optional<std::uint64_t>, Response> limit_of(const json::object& asked,
                                                               const std::string& name) {
  const json::value* relative = asked.if_contains(name + "_relative");
  const json::value* given = relative != nullptr ? relative : asked.if_contains(name);
  if (given == nullptr) return std::nullopt;
  const double unit = relative != nullptr ? static_cast<double>(runtime::memory_octets()) : 1;
  const double bytes = given->is_number() ? given->to_number<double>() * unit : -1;
  if (bytes < 0 || bytes > max_limit)
    return std::unexpected(bad_request(name + " must be a number from 0 to 10^18 bytes"));
  return static_cast<std::uint64_t>(bytes);
}

awaitable<Response> get_local_state(Context& context, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  constexpr std::array states{"starting", "running", "stopped"};
  const NodeFacts facts = context.control.facts();
  json::object state{{"name", context.settings.node_name},
                     {"state", states[std::to_underlying(facts.state)]},
                     {"drained", facts.drained},
                     {"listens", facts.listens},
                     {"rabbitmq_version", context.settings.rabbitmq_version}};
  json::object peers;
  for (const auto& [name, link] : facts.cluster_tls.peers)
    peers[name] = link;
  if (!facts.cluster_tls.mode.empty())
    state["cluster_tls"] = json::object{{"mode", facts.cluster_tls.mode}, {"peers", peers}};
  if (facts.cluster_tls.is_only_refused) state["cluster_tls"].as_object()["only_refused"] = true;
  co_return Response{200, std::move(state)};
}

awaitable<Response> get_local_settings(Context& context, Request) {
  json::object all;
  for (const auto& [key, value] : config::effective_settings(context.settings))
    all[key] = value;
  co_return Response{200, std::move(all)};
}

// Returns whole lines from the byte offset ?from=, or else the last lines. `next` in the response
// is the offset for the following request.
awaitable<Response> get_local_log(Context& context, Request request) {
  const std::string& path = context.settings.log_file;
  if (path.empty())
    co_return bad_request(
        "the node logs to its standard error only: see journalctl or the container's log, or set "
        "log.file");
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file || file.tellg() < 0) co_return bad_request(path + " cannot be read");
  const auto size = static_cast<std::uint64_t>(file.tellg());
  const std::uint64_t tail = size - std::min(size, max_log_bytes);
  const auto asked = config::parse_number(request.query_value("from").value_or(""));
  const std::uint64_t from = !asked ? tail : *asked > size ? 0 : *asked;  // 0: the log was rotated
  std::string text(std::min(size - from, max_log_bytes), '\0');
  file.seekg(static_cast<std::streamoff>(from)).read(text.data(), std::ssize(text));
  json::array lines;
  std::size_t at = !asked && tail > 0 ? text.find('\n') + 1 : 0;
  for (std::size_t end = 0; (end = text.find('\n', at)) != text.npos; at = end + 1) {
    std::string line = text.substr(at, end - at);
    if (!is_utf8(line)) std::ranges::replace_if(line, [](char c) { return c & 0x80; }, '?');
    lines.emplace_back(line);
  }
  co_return Response{200, json::object{{"lines", std::move(lines)}, {"next", from + at}}};
}

awaitable<Response> post_log_level(Context&, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const std::string name = json_util::text_at(*asked, "level");
  const auto level = runtime::log_level_named(name);
  if (!level) co_return bad_request("level must be debug, info, warning, error, critical or none");
  runtime::log_warning("an operator set the log level to {}", name);
  runtime::log_set_level(*level);
  co_return Response{204, nullptr};
}

awaitable<Response> post_resource_limits(Context& context, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const auto memory = limit_of(*asked, "memory"), disk_free = limit_of(*asked, "disk_free");
  if (!memory || !disk_free) co_return (memory ? disk_free : memory).error();
  const auto limits = co_await await_done<ResourceLimits>(std::bind_front(
      &NodeControl::set_limits, &context.control, ResourceLimits{*memory, *disk_free}));
  if (!limits) co_return refusal(limits.error());
  co_return Response{200, json::object{{"memory", *limits->memory},
                                       {"disk_free", *limits->disk_free},
                                       {"raised", *disk_free && *disk_free != limits->disk_free}}};
}

awaitable<Response> post_node_command(Context& context, Request request) {
  // Indexed by NodeOrder.
  constexpr std::array<std::string_view, 6> names{
      "stop_app", "start_app", "reset", "stop", "suspend_listeners", "resume_listeners"};
  const auto found = std::ranges::find(names, request.at("order"));
  if (found == names.end()) co_return not_found();
  co_return co_await answer_when_done(std::bind_front(
      &NodeControl::obey, &context.control, static_cast<NodeOrder>(found - names.begin())));
}

awaitable<Response> switch_plugin(Context& context, Request request) {
  const config::Plugin* plugin = config::plugin_named(request.at("name"));
  if (plugin == nullptr) co_return not_found();
  co_return co_await answer_when_done(
      std::bind_front(&NodeControl::set_plugin, &context.control, plugin, request.method == "PUT"));
}

}  // namespace

std::span<const Route> local_node_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/node", get_local_state, Access::login},
      {"GET", "warren/node/settings", get_local_settings, Access::administrator},
      {"GET", "warren/node/log", get_local_log, Access::administrator},
      {"POST", "warren/node/log-level", post_log_level, Access::administrator, Quorum::not_needed},
      {"POST", "warren/node/limits", post_resource_limits, Access::administrator,
       Quorum::not_needed},
      {"POST", "warren/node/orders/:order", post_node_command, Access::administrator,
       Quorum::not_needed},
      {"PUT", "warren/node/plugins/:name", switch_plugin, Access::administrator,
       Quorum::not_needed},
      {"DELETE", "warren/node/plugins/:name", switch_plugin, Access::administrator,
       Quorum::not_needed},
  });
  return routes;
}

}  // namespace warren::http
