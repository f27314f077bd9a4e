#include "broker/protocols/http/backup/backup.h"

#include <fmt/format.h>

#include <array>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <set>
#include <string>
#include <utility>

#include "broker/catalog/arguments.h"
#include "broker/catalog/backup_parameters.h"
#include "broker/catalog/failed_groups.h"
#include "broker/catalog/internal_parameters.h"
#include "broker/catalog/topics/topic_settings.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/messaging/group_writer.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/protocols/http/warning.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

constexpr std::size_t backup_read_memory = 8u << 20;  // a page and its copy

// A local group numbers its messages from the start in each incarnation, so its name includes that.
std::string backup_name_of(const catalog::NodeInfo& node) {
  return fmt::format("{}.{}", local_group_of(node.id), node.incarnation);
}

std::optional<GroupId> backup_group_named(const catalog::Snapshot& catalog,
                                          const std::string& name) {
  std::optional<GroupId> found;
  catalog.for_each_group([&](const catalog::GroupInfo& group) {
    if (group.id && std::to_string(group.id.value) == name) found = group.id;
  });
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    if (!node.away() && backup_name_of(node) == name) found = local_group_of(node.id);
  });
  return found;
}

Response describe_for_backup(const catalog::Snapshot& catalog) {
  json::array groups, failed_groups;
  catalog.for_each_group([&](const catalog::GroupInfo& group) {
    if (group.id) groups.emplace_back(std::to_string(group.id.value));
    if (catalog::has_failure_mark(catalog.parameters(), group.id))
      failed_groups.emplace_back(std::to_string(group.id.value));
  });
  std::set<NodeId> hosts;
  bool has_streams = false;
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    has_streams |= catalog::is_stream(queue.arguments);
    if (is_local(queue.group) && !queue.exclusive) hosts.insert(node_of_local(queue.group));
  });
  for (const NodeId host : hosts)
    if (const catalog::NodeInfo* node = catalog.node(host))
      groups.emplace_back(backup_name_of(*node));
  // The previous warrenctl reads all these members.
  return {200, json::object{{"cluster_id", fmt::format("{:016x}", catalog.cluster_id())},
                            {"cluster_name", catalog.cluster_name()},
                            {"queues", catalog.queue_count()},
                            {"has_saved_state", true},
                            {"has_batches", true},
                            {"has_compacted_topics", has_streams},
                            {"has_regrouping", true},
                            {"has_transactions", true},
                            {"failed_groups", std::move(failed_groups)},
                            {"groups", std::move(groups)}}};
}

awaitable<Response> get_backup(Context& context, Request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto catalog = context.catalog();
  co_return co_await aside(context, [&catalog] { return describe_for_backup(*catalog); });
}

// With `sync`, a command without effect is committed first. The leader that answers then has
// everything that was confirmed before this request.
awaitable<Response> read_backup_group(Context& context, Request request) {
  if (auto refused = co_await reserve(request, backup_read_memory)) co_return *std::move(refused);
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const std::string name = request.at("group");
  const auto group = backup_group_named(*context.catalog(), name);
  if (!group) co_return not_found();
  const auto read = queue::BackupRead::decode(request.body);
  if (!read) co_return bad_request("malformed request");
  if (request.query_value("sync")) {
    GroupWriter writer(context.service());
    writer.add(*group, queue::DropUpload{{}, writer.new_upload()});
    const auto outcomes = co_await writer.commit();
    writer.close();
    if (outcomes.front() != queue::OutcomeCode::ok)
      co_return refusal({ReplyCode::internal_error, "group " + name + " has no leader"});
  }
  const auto page = co_await await_done<std::optional<Bytes>>([&](Done<std::optional<Bytes>> done) {
    context.read_for_backup(*group, Bytes(std::move(request.body)), std::move(done));
  });
  if (!backup_group_named(*context.catalog(), name)) co_return not_found();
  if (!page || !*page)
    co_return refusal(
        {ReplyCode::internal_error,
         fmt::format("group {}: {}", name, page ? queue::unreadable_content : page.error().text)});
  Response response;
  response.headers.emplace_back("Content-Type", "application/octet-stream");
  response.text = (*page)->view();
  co_return response;
}

// POST begins the pause, PUT renews it, and DELETE ends it. A renewal succeeds only if the pause
// has lasted without a break since the POST with the same token. A POST with `finishing` begins
// the pause's first phase, to which no request can return.
awaitable<Response> change_transfer_pause(Context& context, Request request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const auto catalog = context.catalog();
  const catalog::ParameterInfo* pause = catalog::transfer_pause(*catalog);
  const std::string before = pause != nullptr ? pause->value : "", token = request.at("token");
  if (pause == nullptr || json_util::text_at(json_util::parsed(before), "token") != token) {
    if (request.method != "POST") co_return not_found();
    if (pause != nullptr)
      co_return refusal({ReplyCode::internal_error, "another backup has paused transfers"});
  }
  json::object value;
  if (pause == nullptr && request.query_value(catalog::finishing_transfers_key))
    value[catalog::finishing_transfers_key] = true;
  value["token"] = token;
  value["index"] = catalog->index().value;
  catalog::Command command =
      catalog::PutParameter{"", catalog::internal_component, catalog::transfer_pause_parameter,
                            json::serialize(value), before};
  if (request.method == "DELETE")
    command = catalog::DeleteParameter{"", pause->component, pause->name};
  Response response = co_await answer_change(context, request, std::move(command));
  if (response.status == 400) response.status = 503;  // the value has changed meanwhile
  co_return response;
}

awaitable<Response> put_cleaner_pause(Context& context, Request request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  const char* name = request.query_value("only_regrouping") ? catalog::regrouping_pause_parameter
                                                            : catalog::cleaner_pause_parameter;
  co_return co_await answer_change(
      context, request,
      catalog::PutParameter{"", catalog::internal_component, name,
                            std::to_string(context.catalog()->index().value)});
}

awaitable<Response> put_last_backup(Context& context, Request request) {
  if (auto refused = refuse_backup(context)) co_return *std::move(refused);
  co_return co_await answer_change(
      context, request,
      catalog::PutParameter{"", catalog::internal_component, catalog::last_backup_parameter,
                            std::to_string(runtime::wall_ms_now() / 1000)});
}

}  // namespace

std::optional<Response> refuse_backup(const Context& context) {
  const auto catalog = context.catalog();
  const auto service = context.service();
  if (!catalog || !service || service->is_stopped())
    return refusal({ReplyCode::internal_error, "this node is not accepting clients"});
  return std::nullopt;
}

std::span<const Route> backup_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/backup", get_backup, Access::administrator},
      {"POST", "warren/backup/groups/:group", read_backup_group, Access::administrator,
       Quorum::needed_to_read},
      {"POST", "warren/backup/pause/:token", change_transfer_pause, Access::administrator},
      {"PUT", "warren/backup/pause/:token", change_transfer_pause, Access::administrator},
      {"DELETE", "warren/backup/pause/:token", change_transfer_pause, Access::administrator},
      {"PUT", "warren/backup/cleaner", put_cleaner_pause, Access::administrator},
      {"PUT", "warren/backup/last", put_last_backup, Access::administrator},
  });
  return routes;
}

}  // namespace warren::http
