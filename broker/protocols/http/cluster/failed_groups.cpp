// /api/warren/recovery/groups: examines, saves and gives up a group that cannot apply its log. See
// docs/operate/failed-group.md.
#include <array>
#include <boost/asio/awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <functional>
#include <span>
#include <string>
#include <utility>

#include "broker/catalog/failed_groups.h"
#include "broker/json/fields.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/backup/backup.h"
#include "broker/protocols/http/backup/backup_transactions.h"
#include "broker/protocols/http/body.h"
#include "broker/protocols/http/catalog_change.h"
#include "broker/protocols/http/cluster/node_control.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/warning.h"
#include "broker/protocols/kafka/monitoring/enabled_nodes.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;

std::expected<GroupId, Response> requested_queue_group(const Context& context,
                                                       const Request& request) {
  if (auto refused = refuse_backup(context)) return std::unexpected(*std::move(refused));
  GroupId found;
  context.catalog()->for_each_group([&](const catalog::GroupInfo& group) {
    if (std::to_string(group.id.value) == request.at("group")) found = group.id;
  });
  if (found) return found;
  return std::unexpected(bad_request("there is no such queue group: see 'warrenctl list_groups'"));
}

awaitable<Response> get_failed_group(Context& context, Request request) {
  const auto group = requested_queue_group(context, request);
  if (!group) co_return group.error();
  const auto found = co_await await_done<inspect::FailedGroup>(
      std::bind_front(&NodeControl::examine_group, &context.control, *group));
  if (!found) co_return refusal(found.error());
  const auto catalog = context.catalog();
  json::array queues;
  bool awaits_epochs = false;
  catalog->visit_queues([&](const catalog::QueueInfo& queue) {
    if (queue.group != *group || queue.hidden()) return;
    awaits_epochs |= catalog->topics().epochs.truncations.find(queue.id) != nullptr;
    queues.push_back(json::object{{"vhost", queue.vhost}, {"name", queue.name}});
  });
  co_return Response{
      200, json::object{{"cluster_name", catalog->cluster_name()},
                        {"suspended", found->suspended},
                        {"serves", found->has_working_leader && !awaits_epochs &&
                                       !catalog::has_failure_mark(catalog->parameters(), *group)},
                        {"source", found->source.value},
                        {"saved_through", found->saved_through.value},
                        {"may_miss_confirmed", found->may_miss_confirmed},
                        {"obstacle", found->obstacle},
                        {"queues", std::move(queues)}}};
}

awaitable<Response> read_failed_group(Context& context, Request request) {
  const auto group = requested_queue_group(context, request);
  if (!group) co_return group.error();
  NodeId source;
  context.catalog()->for_each_node([&](const catalog::NodeInfo& node) {
    if (std::to_string(node.id.value) == request.at("source")) source = node.id;
  });
  if (!source) co_return not_found();
  auto page = co_await await_done<std::string>(std::bind_front(
      &NodeControl::read_suspended, &context.control, source, *group, request.body));
  if (!page) co_return refusal(page.error());
  Response response;
  response.headers.emplace_back("Content-Type", "application/octet-stream");
  response.text = *std::move(page);
  co_return response;
}

awaitable<Response> give_up_failed_group(Context& context, Request request) {
  const auto group = requested_queue_group(context, request);
  if (!group) co_return group.error();
  const auto members = members_of(request);
  if (!members) co_return members.error();
  if (json_util::text_at(*members, "cluster_name") != context.catalog()->cluster_name())
    co_return bad_request("the given name is not the cluster's name: nothing was changed");
  const EntryIndex saved(json_util::count_at(*members, "saved_through").value_or(0));
  const auto found = co_await await_done<inspect::FailedGroup>(
      std::bind_front(&NodeControl::examine_group, &context.control, *group));
  if (!found) co_return refusal(found.error());
  if (!found->obstacle.empty())
    co_return bad_request("the group cannot be given up, because " + found->obstacle);
  // They could otherwise commit without what they have written to this group.
  if (!co_await abort_open_transactions(context, *group))
    co_return refusal({ReplyCode::internal_error,
                       "the group was not given up, because Kafka's open transactions could not be "
                       "aborted: check that all other groups have a leader"});
  // This precedes the reset, so that no crash leaves an emptied stream with its old leader epoch.
  catalog::PutParameter mark{"", catalog::internal_component, catalog::failure_mark(*group),
                             std::to_string(runtime::wall_ms_now())};
  const Response marked = co_await answer_change(context, request, std::move(mark));
  if (marked.status >= 300) co_return marked;
  const auto has_kept_offsets = co_await await_done<bool>(
      std::bind_front(&NodeControl::give_up_group, &context.control, *group, saved));
  if (!has_kept_offsets) co_return refusal(has_kept_offsets.error());
  Response response{204, nullptr};
  if (!*has_kept_offsets && kafka::is_enabled_on_any_node(*context.catalog()))
    response.headers.emplace_back(
        warning_header,
        "the Kafka groups that it hosts have lost their offsets in all topics: keep their "
        "consumers stopped until you have restored the group");
  co_return response;
}

}  // namespace

std::span<const Route> failed_group_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/recovery/groups/:group", get_failed_group, Access::administrator},
      {"POST", "warren/recovery/groups/:group", give_up_failed_group, Access::administrator},
      {"POST", "warren/backup/groups/:group/:source", read_failed_group, Access::administrator,
       Quorum::needed_to_read},
  });
  return routes;
}

}  // namespace warren::http
