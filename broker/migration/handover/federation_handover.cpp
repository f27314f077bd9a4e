#include "broker/migration/handover/federation_handover.h"

#include <algorithm>
#include <utility>

#include "broker/federation/upstream.h"
#include "broker/migration/handover/link_stop.h"
#include "broker/migration/handover/link_survey.h"

namespace warren::migration {

namespace {

using json_util::items_at;

// The name of the link's queue or exchange.
std::string federated_name(const json::value& link) {
  return text_at(link, text_at(link, "type"));
}

std::string link_title(const json::value& link) {
  return fmt::format("{} '{}'", text_at(link, "type"), federated_name(link));
}

// The titles of the links that must start, by upstream. Exclusive queues are not migrated.
Outcome<json::object> expected_links(const Api& destination, const std::string& vhost,
                                     const json::array& links) {
  const Outcome<json::value> queues =
      destination.get(fmt::format("queues/{}?columns=name&disable_stats=true", escaped(vhost)));
  if (!queues) return std::unexpected(queues.error());
  std::set<std::string> names;
  for (const json::value& queue : items_of(*queues))
    names.insert(text_at(queue, "name"));
  json::object expected;
  for (const json::value& link : links) {
    json::value& titles = expected.emplace(text_at(link, "upstream"), json::array()).first->value();
    if (is_exchange_link(link) || names.contains(federated_name(link)))
      titles.get_array().emplace_back(link_title(link));
  }
  return expected;
}

// The broker's own row for this upstream. Null if it has none, or has paused it.
Outcome<json::value> active_upstream(const Api& api, const json::value& row) {
  const Outcome<json::value> stored = get_if_present(api, parameter_path(row));
  return stored && is_paused_parameter(*stored) ? json::value() : stored;
}

// Storing an upstream again would make RabbitMQ's links delete their backlog.
Outcome<std::string> store_unless_active(const HandoverSide& side, const json::value& row) {
  const Outcome<json::value> active =
      side.inventory.is_rabbitmq() ? active_upstream(side.api, row) : json::value();
  if (!active) return std::unexpected(active.error());
  return active->is_null() ? store_parameter(side.api, row) : "";
}

}  // namespace

Outcome<bool> FederationHandover::recover() {
  bool has_changed = false;
  for (const json::value& row : items_at(context_.source.inventory.definitions, "vhosts")) {
    const std::string vhost = text_at(row, "name");
    const json::value saved = checkpoint_.handover(vhost);
    Outcome<bool> restored = false;
    if (flag_at(saved, "limits_connections"))
      restored = LinkStop(context_, context_.source, vhost).recover(member(saved, "limits"));
    has_changed |= restored.value_or(false);
    if (restored && flag_at(saved, "withdraws"))
      restored = LinkStop(context_, context_.destination, vhost)
                     .recover(member(saved, "destination_limits"));
    if (!restored) return restored;
  }
  return has_changed;
}

void FederationHandover::load_policies(const json::array& policies) {
  for (auto& [vhost, known] : policies_)
    known.clear();
  for (const json::value& policy : policies)
    if (policy_federates(policy)) policies_[text_at(policy, "vhost")].push_back(policy);
}

bool FederationHandover::transfers(const json::value& row) const {
  return text_at(row, "component") == federation::upstream_component &&
         policies_.contains(text_at(row, "vhost"));
}

Outcome<> FederationHandover::add_to_plan(const std::string& vhost, HandoverPlan& plan) const {
  const json::value saved = checkpoint_.handover(vhost);
  if (saved.is_object())
    plan.source_changes.push_back(fmt::format(
        "The interrupted handover of the federation links in vhost '{}' is finished. If it has "
        "left a max-connections of 0, the earlier limit is restored first.",
        vhost));
  if (!policies_.contains(vhost)) return {};
  const auto survey =
      LinkSurvey::of(context_, vhost, policies_.at(vhost), context_.cut_over.contains(vhost));
  if (!survey) return without_value(survey);
  json::array moving = survey->upstreams;
  for (const auto& [row, why] : survey->left)
    if (std::ranges::count(items_at(saved, "upstreams"), parameter_title(row), parameter_title) > 0)
      moving.push_back(row);
    else if (!is_paused_parameter(row))
      plan.obstacles.push_back(
          fmt::format("The links of {} stay at the source: {}.", parameter_title(row), why));
  if (moving.empty()) return {};
  const bool from_rabbitmq = context_.source.inventory.is_rabbitmq();
  for (const json::value& row : moving)
    plan.source_changes.push_back(fmt::format(
        "The {} is {} at the cutover. It is put back if its links do not start at the destination.",
        parameter_title(row),
        from_rabbitmq ? "deleted" : "paused, with the resource-cleanup-mode 'never',"));
  plan.kill_risks.push_back(fmt::format(
      "A kill while the federation links of vhost '{}' move can leave them stopped at both ends. "
      "Their messages wait upstream until the command is run again.",
      vhost));
  if (!survey->has_exchange_links && !flag_at(saved, "has_exchange_links")) return {};
  if (const std::string& name = survey->cluster_name;
      name != text_at(context_.destination.inventory.overview, "cluster_name"))
    plan.notes.push_back(fmt::format(
        "The destination gets the cluster name '{}', which the exchange links of vhost '{}' need.",
        name, vhost));
  if (!from_rabbitmq) return {};
  const Outcome<json::value> limits =
      flag_at(saved, "limits_connections")
          ? member(saved, "limits")
          : LinkStop(context_, context_.source, vhost).read_limits();
  if (!limits) return without_value(limits);
  plan.source_changes.push_back(fmt::format(
      "Vhost '{}' has a max-connections of 0 for about a second, while the connections of its "
      "federation links are closed. Clients and shovels stay connected, but new ones are refused.",
      vhost));
  plan.kill_risks.push_back(fmt::format(
      "A kill while vhost '{}' has a max-connections of 0 leaves that limit at the source. Run the "
      "command again, or undo it there with: {}",
      vhost, limits_command(vhost, *limits)));
  return {};
}

Outcome<> FederationHandover::run(const std::string& vhost, const std::string& exchange_obstacle) {
  if (const json::value saved = checkpoint_.handover(vhost); saved.is_object())
    if (auto resumed = move(vhost, saved.get_object()); !resumed) return resumed;
  if (!policies_.contains(vhost)) return {};
  auto survey = LinkSurvey::of(context_, vhost, policies_[vhost], true);
  if (!survey) return without_value(survey);
  if (survey->has_exchange_links && !exchange_obstacle.empty())
    survey->leave_all(exchange_obstacle);
  for (const auto& [row, why] : survey->left) {
    const Outcome<bool> is_copied = context_.copy_paused(row);
    if (!is_copied) return without_value(is_copied);
    if (!is_paused_parameter(row) || !*is_copied) report_left(row, why);
  }
  json::array upstreams;
  for (const json::value& row : survey->upstreams)
    if (!left_.contains(parameter_title(row))) upstreams.push_back(row);
  if (upstreams.empty()) return {};
  const auto links = expected_links(context_.destination.api, vhost, survey->links);
  if (!links) return without_value(links);
  return move(vhost, {{"upstreams", upstreams},
                      {"links", *links},
                      {"inherited", survey->inherited},
                      {"cluster_name", survey->cluster_name},
                      {"has_exchange_links", survey->has_exchange_links},
                      {"limits_connections",
                       survey->has_exchange_links && context_.source.inventory.is_rabbitmq()}});
}

Outcome<std::set<std::string>> FederationHandover::finish() {
  const Outcome<json::value> parameters = get_if_present(context_.source.api, "parameters");
  if (!parameters) return std::unexpected(parameters.error());
  std::set<std::string> vhosts;
  for (const json::value& row : items_of(*parameters)) {
    if (!transfers(row)) continue;
    if (!is_paused_parameter(row))
      vhosts.insert(text_at(row, "vhost"));
    else if (context_.destination.api.get(parameter_path(row)))
      continue;
    report_left(row, "run the command again");
  }
  return vhosts;
}

Outcome<> FederationHandover::move(const std::string& vhost, json::object saved) {
  Outcome<StartProblems> problems;
  {
    const BlockedSignals blocked;  // while neither broker has the upstreams
    const Outcome<> stopped = stop_at_source(vhost, saved);
    problems = stopped ? store_at_destination(saved) : std::unexpected(stopped.error());
  }
  if (problems) {
    Outcome<StartProblems> more = context_.await_start([&] { return find_problems(vhost, saved); });
    if (more)
      problems->merge(*more);
    else
      problems = std::move(more);
  }
  json::array failed;
  for (const json::value& row : items_at(saved, "upstreams"))
    if (!problems || problems->contains(parameter_title(row))) failed.push_back(row);
  const BlockedSignals blocked;
  // A destination that does not answer may never return, so the source gets the upstreams anyway.
  const Outcome<> withdrawn = withdraw(vhost, saved, failed);
  const std::string error = !problems ? problems.error() : !withdrawn ? withdrawn.error() : "";
  if (const Outcome<> back = put_back(failed); !back)
    return fault(
        "the federation links of vhost '{}' may be stopped at both ends until the command is run "
        "again, and their messages wait upstream: {}",
        vhost, error.empty() ? back.error() : error);
  if (!error.empty())
    return fault(
        "the federation upstreams of vhost '{}' that have not moved are at the source{}: {}", vhost,
        withdrawn ? "" : ", and may also be at the destination", error);
  for (const json::value& row : failed)
    report_left(row, fmt::format("they did not start at the destination ({}), so the upstream was "
                                 "put back. Remove the cause, and run the command again",
                                 problems->at(parameter_title(row)).reason));
  if (failed.empty())
    context_.reporter.inform(
        fmt::format("The federation links of vhost '{}' have moved to the destination.", vhost));
  return checkpoint_.set_handover(vhost, nullptr);
}

// The operator may have changed an upstream or the limits since an interrupted run saved them.
Outcome<> FederationHandover::stop_at_source(const std::string& vhost, json::object& saved) {
  json::array all, active;
  for (const json::value& row : items_at(saved, "upstreams")) {
    const Outcome<json::value> now = active_upstream(context_.source.api, row);
    if (!now) return without_value(now);
    all.push_back(now->is_null() ? row : *now);
    if (!now->is_null()) active.push_back(*now);
  }
  const LinkStop stop(context_, context_.source, vhost);
  const Outcome<json::value> limits = stop.read_limits();
  if (!limits) return without_value(limits);
  saved["upstreams"] = std::move(all);
  saved["limits"] = *limits;
  if (auto stored = checkpoint_.set_handover(vhost, saved); !stored) return stored;
  return stop.run(active, flag_at(saved, "has_exchange_links"), *limits);
}

// Returns the refusals. The name of an exchange link's upstream queue contains the cluster's name.
Outcome<StartProblems> FederationHandover::store_at_destination(const json::object& saved) const {
  const Api& api = context_.destination.api;
  std::string name = text_at(saved, "cluster_name");
  if (name.empty()) name = text_at(context_.source.inventory.overview, "cluster_name");
  const Outcome<json::value> own_name = api.get("cluster-name");
  if (!own_name) return std::unexpected(own_name.error());
  if (flag_at(saved, "has_exchange_links") && text_at(*own_name, "name") != name) {
    if (auto named = api.put("cluster-name", json::object{{"name", name}}); !named)
      return std::unexpected(named.error());
    context_.reporter.inform(fmt::format(
        "The destination's cluster name is now '{}', because upstream queues are named after it.",
        name));
  }
  StartProblems refusals;
  for (const json::value& row : items_at(saved, "upstreams")) {
    json::value successor = upstream_successor(context_, row);
    successor.get_object()[federation::inherited_links_member] =
        member(member(saved, "inherited"), text_at(row, "name"));
    const auto refusal = store_unless_active(context_.destination, successor);
    if (!refusal) return std::unexpected(refusal.error());
    if (!refusal->empty()) refusals[parameter_title(row)] = {*refusal, true};
  }
  return refusals;
}

// Each link that ran at the source must run. If those are unknown, every link must.
Outcome<StartProblems> FederationHandover::find_problems(const std::string& vhost,
                                                         const json::object& saved) const {
  const auto links = context_.destination.api.get("federation-links/" + escaped(vhost));
  if (!links) return std::unexpected(links.error());
  StartProblems problems;
  for (const json::value& row : items_at(saved, "upstreams")) {
    const json::value& expected = member(member(saved, "links"), text_at(row, "name"));
    std::map<std::string, json::value> needed;
    for (const json::value& title : items_of(expected))
      if (title.is_string()) needed.emplace(title.get_string().subview(), nullptr);
    for (const json::value& link : items_of(*links))
      if (text_at(link, "upstream") == text_at(row, "name") &&
          (expected.is_null() || needed.contains(link_title(link))))
        needed[link_title(link)] = link;
    for (const auto& [title, link] : needed) {
      if (is_connected_link(link)) continue;
      const std::string status = link.is_null() ? "no link" : text_at(link, "status");
      const std::string error = text_at(link, "error");
      problems[parameter_title(row)] = {title + ": " + (error.empty() ? status : error),
                                        status != "starting"};
    }
  }
  return problems;
}

// Some of the destination's links may have started, and must not delete their backlog either.
Outcome<> FederationHandover::withdraw(const std::string& vhost, json::object saved,
                                       const json::array& upstreams) {
  json::array active;
  for (const json::value& row : upstreams) {
    const Outcome<json::value> there = active_upstream(context_.destination.api, row);
    if (!there) return without_value(there);
    if (!there->is_null()) active.push_back(*there);
  }
  if (active.empty()) return {};
  const LinkStop stop(context_, context_.destination, vhost);
  const Outcome<json::value> limits = stop.read_limits();
  if (!limits) return without_value(limits);
  saved["withdraws"] = true;
  saved["destination_limits"] = *limits;
  if (auto stored = checkpoint_.set_handover(vhost, saved); !stored) return stored;
  return stop.run(active, flag_at(saved, "has_exchange_links"), *limits);
}

Outcome<> FederationHandover::put_back(const json::array& upstreams) const {
  Outcome<> done;
  for (const json::value& row : upstreams)
    if (const auto refusal = store_unless_active(context_.source, row);
        !refusal || !refusal->empty())
      done = std::unexpected(refusal ? *refusal : refusal.error());
  return done;
}

void FederationHandover::report_left(const json::value& upstream, const std::string& why) {
  if (left_.insert(parameter_title(upstream)).second)
    context_.reporter.report_omission(
        fmt::format("the links of {} have not moved: {}", parameter_title(upstream), why));
}

}  // namespace warren::migration
