// /api/warren/node: the state, settings, log and limits of the node that is asked, and the orders
// that stop and start it. And /api/warren/authenticate. docs/command-line.md
#include <algorithm>
#include <array>
#include <fstream>
#include <utility>

#include "broker/auth/password.h"
#include "broker/base/utf8.h"
#include "broker/config/effective.h"
#include "broker/config/values.h"
#include "broker/protocols/http/await_done.h"
#include "broker/protocols/http/node_control.h"
#include "broker/protocols/http/operator.h"
#include "broker/runtime/log.h"
#include "broker/runtime/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// It is read on the reactor.
constexpr std::uint64_t most_log_octets = 1 << 20;
// More than any disk, and far from where sums of limits overflow.
constexpr double highest_limit = 1e18;

// From `name` in octets, or from `name`_relative as a multiple of the memory.
std::expected<std::optional<std::uint64_t>, Response> limit_of(const json::object& asked,
                                                               const std::string& name) {
  const json::value* relative = asked.if_contains(name + "_relative");
  const json::value* given = relative != nullptr ? relative : asked.if_contains(name);
  if (given == nullptr) return std::nullopt;
  const double unit = relative != nullptr ? static_cast<double>(runtime::memory_octets()) : 1;
  const double octets = given->is_number() ? given->to_number<double>() * unit : -1;
  if (octets < 0 || octets > highest_limit)
    return std::unexpected(bad_request(name + " must be a number from 0 to 10^18 octets"));
  return static_cast<std::uint64_t>(octets);
}

}  // namespace

awaitable<Response> get_own_state(Definitions& definitions, Request request) {
  if (!request.is_monitor()) co_return not_authorised("Not monitor user");
  constexpr std::array states{"starting", "running", "stopped"};
  const NodeFacts facts = definitions.control().facts();
  co_return Response{200,
                     json::object{{"name", definitions.settings().node_name},
                                  {"state", states[std::to_underlying(facts.state)]},
                                  {"drained", facts.drained},
                                  {"listens", facts.listens},
                                  {"rabbitmq_version", definitions.settings().rabbitmq_version}}};
}

awaitable<Response> get_own_settings(Definitions& definitions, Request) {
  json::object all;
  for (const auto& [key, value] : config::effective_settings(definitions.settings()))
    all[key] = value;
  co_return Response{200, std::move(all)};
}

// Whole lines from the octet `from`, or the last ones; `next` is the `from` that follows them.
awaitable<Response> get_own_log(Definitions& definitions, Request request) {
  const std::string& path = definitions.settings().log_file;
  if (path.empty())
    co_return bad_request(
        "the node logs to its standard error only: see journalctl or the container's log, or set "
        "log.file");
  std::ifstream file(path, std::ios::binary | std::ios::ate);
  if (!file || file.tellg() < 0) co_return bad_request(path + " cannot be read");
  const auto size = static_cast<std::uint64_t>(file.tellg());
  const std::uint64_t tail = size - std::min(size, most_log_octets);
  const auto asked = config::parse_number(request.query_value("from").value_or(""));
  const std::uint64_t from = !asked ? tail : *asked > size ? 0 : *asked;  // 0: it was rotated
  std::string text(std::min(size - from, most_log_octets), '\0');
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

awaitable<Response> post_log_level(Definitions&, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const std::string name = text_of(*asked, "level");
  const auto level = runtime::log_level_named(name);
  if (!level) co_return bad_request("level is debug, info, warning, error, critical or none");
  runtime::log_warning("an operator sets the log's level to {}", name);
  runtime::log_set_level(*level);
  co_return Response{204, nullptr};
}

awaitable<Response> post_resource_limits(Definitions& definitions, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const auto memory = limit_of(*asked, "memory"), disk_free = limit_of(*asked, "disk_free");
  if (!memory || !disk_free) co_return (memory ? disk_free : memory).error();
  const auto limits = co_await await_done<ResourceLimits>(std::bind_front(
      &NodeControl::set_limits, &definitions.control(), ResourceLimits{*memory, *disk_free}));
  if (!limits) co_return refusal(limits.error());
  co_return Response{200, json::object{{"memory", *limits->memory},
                                       {"disk_free", *limits->disk_free},
                                       {"raised", *disk_free && *disk_free != limits->disk_free}}};
}

awaitable<Response> post_node_order(Definitions& definitions, Request request) {
  // In the order of NodeOrder.
  constexpr std::array<std::string_view, 6> names{
      "stop_app", "start_app", "reset", "stop", "suspend_listeners", "resume_listeners"};
  const auto found = std::ranges::find(names, request.at("order"));
  if (found == names.end()) co_return not_found();
  co_return co_await answer_when_done(std::bind_front(
      &NodeControl::obey, &definitions.control(), static_cast<NodeOrder>(found - names.begin())));
}

awaitable<Response> post_authenticate(Definitions& definitions, Request request) {
  const auto asked = members_of(request);
  if (!asked) co_return asked.error();
  const auto catalog = definitions.catalog();
  if (!catalog) co_return refusal({ReplyCode::internal_error, "it knows no cluster yet"});
  const catalog::UserInfo* user = catalog->user(text_of(*asked, "user"));
  const bool valid =
      user != nullptr && auth::verify_password(text_of(*asked, "password"), user->password_hash,
                                               user->hashing_algorithm);
  co_return Response{200, json::object{{"valid", valid}}};
}

}  // namespace warren::http
