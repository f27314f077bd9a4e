// POST /api/definitions[/vhost]: what RabbitMQ, or Warren, exported; for administrators. Each
// definition is made as by its own request, with the defaults of an import. Queues and exchanges
// that are there stay as they are, and nothing is taken away: the whole can be tried again.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/auth/password.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/resources.h"
#include "broker/runtime/log.h"

namespace warren::http {

namespace {

namespace json = boost::json;

struct Step {
  std::string what;  // "queue 'q'"
  DefinitionHandler* handler = nullptr;
  Request request;
};

// The requests that make one definition. None: it is passed over.
class Steps {
 public:
  // `request`: without a body.
  Steps(const catalog::Snapshot& catalog, const Request& request, const json::object& row)
      : catalog_(catalog),
        request_(request),
        row_(row),
        name_(text_of(row, "name")),
        vhost_(request.part.contains("vhost") ? request.at("vhost") : text_of(row, "vhost")) {}

  std::vector<Step> take() { return std::move(steps_); }

  void add_vhost() { add("vhost", name_, put_vhost, row_, {{"name", name_}}); }
  void add_exchange() {
    if (!name_.empty() && catalog_.exchange(vhost_, name_) == nullptr)
      declare("exchange", put_exchange);
  }
  void add_queue() {
    if (catalog_.queue(vhost_, name_) == nullptr) declare("queue", put_queue);
  }
  void add_binding() {
    const std::string source = text_of(row_, "source"), to = text_of(row_, "destination");
    const char* kind = text_of(row_, "destination_type") == "exchange" ? "e" : "q";
    if (!source.empty() && !to.starts_with(server_named))
      add("binding from", source, post_binding, row_,
          {{"from", source}, {"kind", kind}, {"to", to}});
  }

  // What mirrored queues were for, every durable queue has.
  void add_policy() {
    json::object policy = row_;
    json::object* definition = nullptr;
    if (json::value* given = policy.if_contains("definition")) definition = given->if_object();
    json::object kept;
    if (definition != nullptr)
      for (const auto& [name, value] : *definition)
        if (!is_of_mirrors(name)) kept[name] = value;
    if (definition != nullptr && kept.empty() && !definition->empty())
      return runtime::log_warning("import: passed over policy '{}', which mirrors or federates",
                                  name_);
    if (definition != nullptr) *definition = std::move(kept);
    add("policy", name_, put_user_policy, policy, {{"name", name_}});
  }

  void add_user() {
    json::object user = row_;
    user.emplace("tags", "");
    // RabbitMQ before 3.6 names no algorithm, and had only this one.
    if (text_of(user, "hashing_algorithm").empty() &&
        text_of(user, "password_hash").size() == md5_hash_size)
      user["hashing_algorithm"] = auth::md5_algorithm;
    add("user", name_, put_user, user, {{"name", name_}});
    add_limits(put_user_limit, "user", name_, row_.if_contains("limits"));
  }
  void add_permission() {
    const std::string user = text_of(row_, "user");
    add("permission of", user, put_permission, row_, {{"user", user}});
  }
  void add_topic_permission() {
    const std::string user = text_of(row_, "user");
    add("topic permission of", user, put_topic_permission, row_, {{"user", user}});
  }

  void add_parameter() {
    const std::string component = text_of(row_, "component");
    const json::value* value = row_.if_contains("value");
    if (component == "vhost-limits")
      add_limits(put_vhost_limit, "vhost", vhost_, value);
    else if (component == "operator_policy" && value != nullptr && value->is_object())
      add("operator policy", name_, put_operator_policy, value->get_object(), {{"name", name_}});
    else
      runtime::log_warning("import: passed over parameter '{}' of component '{}' in vhost '{}'",
                           name_, component, vhost_);
  }

 private:
  static constexpr std::string_view server_named = "amq.gen-";
  static constexpr std::size_t md5_hash_size = 28;  // with its salt, in base64

  static bool is_of_mirrors(std::string_view setting) {
    return setting.starts_with("ha-") || setting.starts_with("federation-") ||
           setting == "queue-master-locator";
  }

  void add(std::string_view kind, const std::string& name, DefinitionHandler* handler,
           const json::object& body, std::map<std::string, std::string> part) {
    Step step{fmt::format("{} '{}'", kind, name), handler, request_};
    part.emplace("vhost", vhost_);
    step.request.part = std::move(part);
    step.request.body = json::serialize(body);
    steps_.push_back(std::move(step));
  }

  void declare(std::string_view kind, DefinitionHandler* handler) {
    if (name_.starts_with("amq."))
      return runtime::log_warning("import: passed over {} '{}', whose name is reserved", kind,
                                  name_);
    json::object declaration = row_;
    declaration.emplace("durable", true);
    add(kind, name_, handler, declaration, {{"name", name_}});
  }

  void add_limits(DefinitionHandler* handler, const char* of, const std::string& owner,
                  const json::value* limits) {
    if (limits == nullptr || !limits->is_object()) return;
    for (const auto& [name, value] : limits->get_object())
      add("limit of", owner, handler, {{"value", value}},
          {{"limit", std::string(name)}, {of, owner}});
  }

  const catalog::Snapshot& catalog_;
  const Request& request_;
  const json::object& row_;
  const std::string name_, vhost_;
  std::vector<Step> steps_;
};

// In the order in which they need each other; what could shut out who imports comes last.
struct Kind {
  const char* name;
  void (Steps::*add)();
};
constexpr std::array kinds{Kind{"vhosts", &Steps::add_vhost},
                           Kind{"exchanges", &Steps::add_exchange},
                           Kind{"queues", &Steps::add_queue},
                           Kind{"bindings", &Steps::add_binding},
                           Kind{"policies", &Steps::add_policy},
                           Kind{"users", &Steps::add_user},
                           Kind{"permissions", &Steps::add_permission},
                           Kind{"topic_permissions", &Steps::add_topic_permission},
                           Kind{"parameters", &Steps::add_parameter}};

// Nothing: they are arrays of objects, or absent.
std::optional<Response> check(const json::object& definitions) {
  for (const Kind& kind : kinds) {
    const json::value* rows = definitions.if_contains(kind.name);
    if (rows == nullptr) continue;
    const json::array* array = rows->if_array();
    const auto is_object = [](const json::value& row) { return row.is_object(); };
    if (array == nullptr || !std::ranges::all_of(*array, is_object))
      return bad_request(fmt::format("{} must be an array of objects", kind.name));
  }
  return std::nullopt;
}

// The log gets each refusal. The answer has the status of the first, and names the first hundred.
class Refusals {
 public:
  void add(const std::string& what, const Response& answer) {
    const json::object said = answer.body.is_object() ? answer.body.get_object() : json::object();
    const std::string line = fmt::format("{}: {}", what, text_of(said, "reason"));
    runtime::log_warning("import: {}", line);
    if (++count_ == 1)
      answer_ = error_response(answer.status, text_of(said, "error"), line);
    else if (count_ <= most_named + 1)
      answer_.body.at("reason").as_string().append("\n").append(
          count_ <= most_named ? line : "and more: see the node's log");
  }
  const Response& answer() const { return answer_; }

 private:
  static constexpr std::size_t most_named = 100;
  Response answer_{204, nullptr};
  std::size_t count_ = 0;
};

}  // namespace

boost::asio::awaitable<Response> post_definitions(Definitions& definitions, Request request) {
  const auto file = parse_json(request.body.empty() ? "{}" : uploaded_file(request.body));
  if (!file) co_return bad_request("body is no JSON: " + file.error());
  const json::object* members = file->if_object();
  if (members == nullptr) co_return bad_request("body is no JSON object");
  request.body = {};
  if (auto wrong = check(*members)) co_return *std::move(wrong);
  const json::array no_rows;
  std::size_t made = 0;
  Refusals refusals;
  for (const Kind& kind : kinds) {
    const json::value* rows = members->if_contains(kind.name);
    for (const json::value& row : rows == nullptr ? no_rows : rows->get_array()) {
      const auto catalog = definitions.catalog();
      if (!catalog) co_return refusal({ReplyCode::internal_error, "this node does not serve yet"});
      Steps steps(*catalog, request, row.get_object());
      (steps.*kind.add)();
      for (Step& step : steps.take()) {
        const Response answer = co_await step.handler(definitions, std::move(step.request));
        if (answer.status < 400)
          ++made;
        else
          refusals.add(step.what, answer);
        // Without a majority each further one would wait in vain.
        if (answer.status == 503) co_return refusals.answer();
      }
    }
  }
  runtime::log_info("{} imported {} definitions", request.login.user, made);
  co_return refusals.answer();
}

}  // namespace warren::http
