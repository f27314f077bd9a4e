// PUT and DELETE of /api/vhosts/name, and what stands below it; for administrators.
#include <fmt/format.h>

#include <boost/json/object.hpp>

#include "broker/config/settings.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/import.h"
#include "broker/protocols/http/resources.h"
#include "broker/protocols/http/vhost_seed.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

// Exports have these under "metadata", beside it, or in both places.
json::object flattened(json::object members) {
  const json::value* metadata = members.if_contains("metadata");
  if (metadata == nullptr || !metadata->is_object()) return members;
  const json::object inner = metadata->get_object();
  for (const auto& [name, value] : inner)
    if (const json::value* outer = members.if_contains(name); outer == nullptr || outer->is_null())
      members[name] = value;
  return members;
}

std::optional<std::string> queue_type_of(const json::object& members) {
  for (const char* name : {"default_queue_type", "defaultqueuetype"}) {
    if (!members.contains(name)) continue;
    // Some releases export Erlang's word for none, and some the type's module.
    std::string type = text_of(members, name);
    if (type.starts_with("rabbit_") && type.ends_with("_queue") && type.size() > 13)
      type = type.substr(7, type.size() - 13);
    return type == "undefined" ? "" : type;
  }
  return std::nullopt;
}

bool has_metadata(const catalog::DescribeVhost& vhost) {
  const std::string type = vhost.default_queue_type.value_or("");
  return (vhost.tags && !vhost.tags->empty()) || (!type.empty() && type != "classic") ||
         vhost.protected_from_deletion == true;
}

awaitable<Response> define(Definitions& definitions, catalog::DescribeVhost vhost,
                           std::optional<bool> tracing) {
  const auto catalog = definitions.catalog();
  const catalog::PutVhost plain{vhost.name, vhost.description.value_or(""), tracing};
  if (catalog && catalog->allows(catalog::metadata_level)) {
    const catalog::VhostInfo* known = catalog->vhost(vhost.name);
    const bool switches = tracing && *tracing != (known != nullptr && known->tracing);
    const Response made = co_await answer_change(definitions, std::move(vhost));
    if (made.status >= 300 || !switches) co_return made;
    const Response traced = co_await answer_change(definitions, plain);
    co_return traced.status >= 300 ? traced : made;
  }
  // Classic and quorum queues are equally safe here. A stream is another thing.
  if (vhost.default_queue_type == "stream")
    co_return bad_request(fmt::format("default_queue_type cannot be stream: {}", needs_level));
  const Response made = co_await answer_change(definitions, plain);
  if (!has_metadata(vhost)) co_return made;
  co_return with_warning(
      made, fmt::format("vhost '{}' is kept without its metadata: {}", vhost.name, needs_level));
}

std::optional<Response> refuse_another(Definitions& definitions, const std::string& name) {
  const auto catalog = definitions.catalog();
  if (!catalog || catalog->vhost_exists(name)) return std::nullopt;
  const config::Settings& settings = definitions.settings();
  std::uint64_t count = 0;
  catalog->for_each_vhost([&count](const auto&) { ++count; });
  if (count < settings.vhost_max) return std::nullopt;
  return bad_request(fmt::format("cannot create vhost '{}': vhost limit of {} is reached", name,
                                 settings.vhost_max));
}

awaitable<Response> seed(Definitions& definitions, std::string name) {
  auto file = std::make_shared<const json::object>(
      vhost_seed(definitions.settings().vhost_defaults, *definitions.catalog(), name));
  if (file->empty()) co_return Response{204, nullptr};
  co_return co_await import_definitions(definitions, node_itself(), std::move(file));
}

}  // namespace

// Tags, queue type and protection stay as they are unless they are given: older tools do not know
// them.
awaitable<Response> put_vhost(Definitions& definitions, Request request) {
  const auto given = members_of(request);
  if (!given) co_return given.error();
  const json::object members = flattened(*given);
  const auto tracing = flag_of(members, "tracing");
  if (!tracing) co_return tracing.error();
  const auto is_protected = flag_of(members, "protected_from_deletion");
  if (!is_protected) co_return is_protected.error();
  const std::string name = request.at("name");
  if (auto refused = refuse_another(definitions, name)) co_return *std::move(refused);
  catalog::DescribeVhost vhost{name, text_of(members, "description"), std::nullopt,
                               queue_type_of(members), *is_protected};
  if (members.contains("tags")) vhost.tags = tags_of(members);
  const Response made = co_await define(definitions, std::move(vhost), *tracing);
  if (made.status != 201) co_return made;
  const Response seeded = co_await seed(definitions, name);
  // Who makes it may use it, as in RabbitMQ.
  if (!request.login.user.empty())
    co_await answer_change(definitions,
                           catalog::PutPermission{name, request.login.user, ".*", ".*", ".*"});
  co_return seeded.status >= 300 ? seeded : made;
}

awaitable<Response> delete_vhost(Definitions& definitions, Request request) {
  const Response done =
      co_await answer_change(definitions, catalog::DeleteVhost{request.at("name")});
  // The catalog has no other reason to keep a vhost than its protection.
  if (done.status != 400) co_return done;
  co_return error_response(412, "precondition_failed", text_of(done.body.get_object(), "reason"));
}

awaitable<Response> protect_vhost(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!catalog || !catalog->vhost_exists(request.at("name"))) co_return not_found();
  if (!catalog->allows(catalog::metadata_level)) co_return bad_request(needs_level);
  catalog::DescribeVhost vhost{request.at("name")};
  vhost.protected_from_deletion = request.method == "POST";
  co_return co_await answer_change(definitions, std::move(vhost));
}

// A vhost has no processes that could have stopped.
awaitable<Response> start_vhost(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!catalog || !catalog->vhost_exists(request.at("name")) || !catalog->node(request.at("node")))
    co_return not_found();
  co_return Response{204, nullptr};
}

}  // namespace warren::http
