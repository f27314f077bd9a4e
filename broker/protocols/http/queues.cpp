// GET /api/queues[/vhost[/name]], /api/queues/detailed, /api/queues/quorum/vhost/name/status
#include <algorithm>
#include <array>

#include "broker/protocols/http/arguments.h"
#include "broker/protocols/http/listers.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using boost::asio::awaitable;
using QueuePage = inspect::Page<inspect::Queue>;

// As it was declared.
std::string_view type_of(const inspect::Queue& queue) {
  const auto type = std::ranges::find(queue.arguments, "x-queue-type", &inspect::Argument::name);
  return type == queue.arguments.end() ? "classic" : std::string_view(type->value);
}

json::object definition_of(const inspect::Queue& queue) {
  json::object out{{"name", queue.name},
                   {"vhost", queue.vhost},
                   {"type", type_of(queue)},
                   {"durable", queue.durable},
                   {"auto_delete", queue.auto_delete},
                   {"exclusive", queue.exclusive},
                   {"internal", false},
                   {"internal_owner", false},
                   {"arguments", arguments_json(queue.arguments)},
                   {"node", queue.node},
                   {"state", queue.state},
                   {"policy", name_or_null(queue.policy)},
                   {"operator_policy", name_or_null(queue.operator_policy)},
                   {"effective_policy_definition", arguments_json(queue.policy_definition)},
                   {"warren_group", queue.group.value},
                   {"warren_id", queue.id.value}};
  if (!is_local(queue.group)) {
    out["leader"] = queue.node;
    out["members"] = texts_json(queue.members);
    out["online"] = texts_json(queue.online);
  }
  if (type_of(queue) == "quorum")
    out["delivery_limit"] =
        queue.delivery_limit ? json::value(*queue.delivery_limit) : json::value("unlimited");
  if (!queue.notice.empty()) out["warren_notice"] = queue.notice;
  if (queue.exclusive) out["owner_pid_details"] = peer_json(queue.owner_connection);
  return out;
}

// The share of the last looks at which no message waited for its consumers.
double consumer_capacity(const inspect::Queue& queue) {
  if (queue.consumers == 0) return 0;
  double kept_up = queue.messages_ready == 0 ? 1 : 0;
  for (const std::size_t moment : {metrics::Moments::rate_end, metrics::Moments::rate_begin})
    kept_up += queue.more.lengths.at(metrics::Length::ready, moment) == 0 ? 1 : 0;
  return kept_up / 3;
}

// The messages of a replicated queue are all on disk, and those of any other are all in memory.
void put_sizes(json::object& out, const inspect::Queue& queue) {
  const bool on_disk = !is_local(queue.group);
  const std::uint64_t messages = queue.messages_ready + queue.messages_unacknowledged;
  const std::uint64_t bytes = queue.message_bytes + queue.more.unacknowledged_bytes;
  out["memory"] = queue.more.memory;
  out["message_bytes"] = bytes;
  out["message_bytes_ready"] = queue.message_bytes;
  out["message_bytes_unacknowledged"] = queue.more.unacknowledged_bytes;
  out["message_bytes_persistent"] = on_disk ? bytes : 0;
  out["message_bytes_ram"] = on_disk ? 0 : bytes;
  out["message_bytes_dlx"] = queue.more.dead_bytes;
  out["message_bytes_paged_out"] = 0;
  out["messages_persistent"] = on_disk ? messages : 0;
  out["messages_ram"] = on_disk ? 0 : messages;
  out["messages_ready_ram"] = on_disk ? 0 : queue.messages_ready;
  out["messages_unacknowledged_ram"] = on_disk ? 0 : queue.messages_unacknowledged;
  out["messages_paged_out"] = 0;
}

// Queues share the files of their node's store.
json::object open_files_json(const inspect::Queue& queue) {
  json::object files;
  for (const std::string& member : queue.online)
    files[member] = 0;
  return files;
}

json::object queue_json(const inspect::Queue& queue, const Stats& stats, bool detailed) {
  json::object out = definition_of(queue);
  if (queue.counted && (stats.on || stats.queue_totals)) {
    put_lengths(out, queue);
    out["messages_delayed"] = queue.messages_delayed;
    out["messages_dlx"] = queue.messages_dlx;
    out["consumers"] = queue.consumers;
  }
  if (!stats.on) return out;
  put_queue_flow(out, queue.more.flow, stats.sampling.flow);
  if (!queue.counted) return out;
  put_length_details(out, queue.more.lengths, stats.sampling.lengths);
  put_sizes(out, queue);
  out["consumer_capacity"] = consumer_capacity(queue);
  out["consumer_utilisation"] = consumer_capacity(queue);
  out["single_active_consumer_tag"] = name_or_null(queue.more.active_consumer);
  if (type_of(queue) == "quorum") out["open_files"] = open_files_json(queue);
  put_zero(out, "reductions", stats.sampling.flow);
  if (!detailed) return out;
  out["exclusive_consumer_tag"] = name_or_null(queue.more.exclusive_consumer);
  out["head_message_timestamp"] = nullptr;
  put_process(out, stats.sampling.flow);
  return out;
}

awaitable<QueuePage> page_of(inspect::Inspector& inspector, inspect::Scope scope,
                             inspect::QueueChoice choice) {
  return await_value<QueuePage>(
      [&inspector, scope = std::move(scope), choice = std::move(choice)](auto done) mutable {
        inspector.page(scope, std::move(choice), std::move(done));
      });
}

awaitable<inspect::QueueChoice> visible_queues(inspect::Inspector& inspector, Request request) {
  inspect::QueueChoice choice;
  if (request.part.contains("name")) choice.name = request.at("name");
  if (request.is_monitor()) co_return choice;
  const Visible visible = co_await Visible::of(inspector, request);
  choice.sees = [visible](const std::string& vhost) { return visible.vhost(vhost); };
  co_return choice;
}

awaitable<Response> one_queue(inspect::Inspector& inspector, Request request) {
  const auto stats = Stats::of(request, runtime::wall_ms_now());
  if (!stats) co_return stats.error();
  inspect::Scope scope(request.at("vhost"), stats->sampling);
  const inspect::QueueChoice choice = co_await visible_queues(inspector, request);
  const QueuePage found = co_await page_of(inspector, scope, choice);
  if (found.rows.empty()) co_return not_found();
  json::object out = queue_json(found.rows.front(), *stats, true);
  if (stats->on) {
    scope.queue = request.at("name");
    json::array consumers;
    if (found.rows.front().consumers > 0)
      for (const inspect::Consumer& one : co_await collect<inspect::Consumer>(inspector, scope))
        consumers.push_back(consumer_json(one));
    out["consumer_details"] = std::move(consumers);
    out["incoming"] = json::array();
    out["deliveries"] = json::array();
  }
  co_return one_response(request, json::array{std::move(out)});
}

// Rates and sizes are most of a row's cost, and scripts seldom name them.
bool names_only_totals(const ListQuery& query) {
  static constexpr auto cheap = std::to_array<std::string_view>(
      {"", "name", "vhost", "type", "durable", "auto_delete", "exclusive", "arguments", "node",
       "state", "policy", "leader", "members", "online", "consumers", "messages", "messages_ready",
       "messages_unacknowledged"});
  if (query.columns.empty()) return false;
  const std::string named = query.columns + "," + query.sort + ",";
  for (std::size_t from = 0, to = 0; from < named.size(); from = to + 1) {
    to = named.find(',', from);
    if (std::ranges::count(cheap, std::string_view(named).substr(from, to - from)) == 0)
      return false;
  }
  return true;
}

inspect::Measure measure_named(std::string_view column) {
  using enum inspect::Measure;
  if (column == "messages") return messages;
  if (column == "messages_ready") return ready;
  if (column == "messages_unacknowledged") return unacknowledged;
  return column == "consumers" ? consumers : none;
}

// Where names or a plain count decide the order, only the queues of the page get a row.
awaitable<Response> list_queues(inspect::Inspector& inspector, Request request, bool detailed) {
  const auto query = ListQuery::of(request);
  if (!query) co_return query.error();
  const inspect::Measure measure =
      query->cuts ? measure_named(query->sort) : inspect::Measure::none;
  const bool chosen_early = query->sort.empty() || query->sort == "name" ||
                            query->sort == "vhost" || measure != inspect::Measure::none;
  const std::size_t queues = inspector.own_status().queues;
  auto stats = Stats::of(request, runtime::wall_ms_now(),
                         chosen_early ? std::min(queues, query->count()) : queues);
  if (!stats) co_return stats.error();
  if (stats->on && names_only_totals(*query)) *stats = {.on = false, .queue_totals = true};
  inspect::QueueChoice choice = co_await visible_queues(inspector, request);
  if (chosen_early) {
    choice.matches = query->matches;
    choice.by_name = query->sort == "name";
    choice.measure = measure;
    choice.reversed = query->reversed;
    choice.first = query->first();
    choice.count = query->count();
  }
  const inspect::Scope scope(request.at("vhost"), stats->sampling);
  QueuePage page = co_await page_of(inspector, scope, std::move(choice));
  auto answer = [request, query = *query, stats = *stats, page = std::move(page), chosen_early,
                 detailed] {
    const Rows rows{page.rows.size(),
                    [&](std::size_t i) { return queue_json(page.rows[i], stats, detailed); }};
    return chosen_early ? page_response(query, rows, {page.seen, page.matching})
                        : rows_response(request, rows);
  };
  co_return co_await answer_aside(inspector, std::move(answer));
}

// As its group's leader sees it.
json::object member_json(const inspect::Group& group, const inspect::GroupMember& member) {
  const char* state = member.name == group.leader ? "leader"
                      : member.online             ? "follower"
                                                  : "noproc";
  return {{"Node Name", member.name},
          {"Raft State", state},
          {"Membership", member.voter ? "voter" : "promotable"},
          {"Last Log Index", member.name == group.leader ? group.last_entry : member.match},
          {"Last Written", member.match},
          {"Last Applied", std::min(member.match, group.applied)},
          {"Commit Index", std::min(member.match, group.commit)},
          {"Snapshot Index", static_cast<std::int64_t>(group.first_entry) - 1},
          {"Term", group.term}};
}

}  // namespace

awaitable<Response> get_queues(inspect::Inspector& inspector, Request request) {
  if (request.part.contains("name")) return one_queue(inspector, std::move(request));
  return list_queues(inspector, std::move(request), false);
}

awaitable<Response> get_detailed_queues(inspect::Inspector& inspector, Request request) {
  return list_queues(inspector, std::move(request), true);
}

awaitable<Response> get_quorum_status(inspect::Inspector& inspector, Request request) {
  const inspect::QueueChoice choice = co_await visible_queues(inspector, request);
  const QueuePage found = co_await page_of(inspector, request.at("vhost"), choice);
  if (found.rows.empty()) co_return not_found();
  const inspect::Queue& queue = found.rows.front();
  if (type_of(queue) != "quorum")
    co_return Response{
        503, json::object{{"status", "failed"},
                          {"reason", std::string(type_of(queue)) + "_queue_not_supported"}}};
  json::array members;
  for (const inspect::Group& group : co_await collect<inspect::Group>(inspector, ""))
    if (group.id == queue.group)
      for (const inspect::GroupMember& member : group.members)
        members.push_back(member_json(group, member));
  co_return Response{200, std::move(members)};
}

}  // namespace warren::http
