#include "broker/migration/loss_check.h"

#include <algorithm>

#include "broker/migration/definition_filter.h"

namespace warren::migration {

namespace {

Outcome<json::array> list_policies(const Api& api, const std::string& vhost) {
  json::array all;
  for (const std::string kind : {"policies/", "operator-policies/"}) {
    const Outcome<json::value> rows = api.get(kind + escaped(vhost));
    if (!rows) return std::unexpected(rows.error());
    all.insert(all.end(), items_of(*rows).begin(), items_of(*rows).end());
  }
  return all;
}

// If the listing has no policies, every one that matches a queue may apply to it.
void assume_delivery_limits(const json::array& policies, const json::value& rows,
                            std::vector<Queue>& queues) {
  const auto has_policy = [](const json::value& row) {
    return text_at(row, "type") != "quorum" ||
           !member(row, "effective_policy_definition").is_null();
  };
  if (std::ranges::all_of(items_of(rows), has_policy)) return;
  for (const json::value& policy : policies) {
    const auto limit = count_at(member(policy, "definition"), "delivery-limit");
    if (!limit) continue;
    const Pattern pattern = Pattern::compile(text_at(policy, "pattern")).value_or(Pattern());
    for (Queue& queue : queues)
      if (queue.quorum && queue.vhost == text_at(policy, "vhost") && pattern.found_in(queue.name))
        queue.delivery_limit = std::min(*limit, queue.delivery_limit.value_or(*limit));
  }
}

}  // namespace

std::map<QueueName, json::value> by_name(const json::value& queues) {
  std::map<QueueName, json::value> named;
  for (const json::value& queue : items_of(queues))
    named.emplace(QueueName(text_at(queue, "vhost"), text_at(queue, "name")), queue);
  return named;
}

// With statistics, RabbitMQ lists a queue's policy a few seconds late. Without them it omits the
// policy before 4.2.5, and whenever management.enable_queue_totals is set.
Outcome<json::value> list_queues(const Api& api, const std::string& vhost) {
  const std::string path = fmt::format(
      "queues/{}?columns=vhost,name,type,durable,exclusive,auto_delete,arguments,"
      "effective_policy_definition,members,online,state,warren_paused",
      escaped(vhost));
  const auto lacks_policy = [](const json::value& row) {
    return member(row, "effective_policy_definition").is_null();
  };
  Outcome<json::value> rows = api.get(path + "&disable_stats=true");
  if (rows && std::ranges::any_of(items_of(*rows), lacks_policy)) return api.get(path);
  return rows;
}

void LossCheck::load_definitions(const json::value& definitions_of_source) {
  policies_ = policies_of(definitions_of_source);
}

Outcome<> LossCheck::check(const std::string& vhost, Broker destination, const json::value& rows,
                           std::vector<Queue>& queues) {
  const Outcome<json::value> there = list_queues(destination_, vhost);
  if (!there) return without_value(there);
  const Outcome<json::array> policies = list_policies(destination_, vhost);
  if (!policies) return without_value(policies);
  const Limits limits(*policies, policies_, destination);
  const auto here = by_name(*there);
  std::erase_if(held_back_, [&](const auto& one) { return one.first.first == vhost; });
  for (const auto& [name, queue] : by_name(rows))
    if (const auto found = here.find(name); found != here.end() && !flag_at(queue, "exclusive"))
      if (const std::string_view why = limits.stricter_by(found->second, queue); !why.empty())
        held_back_[name] = fmt::format(
            "{} could lose messages because of its {} at the destination; its messages stay at the "
            "source",
            title_of("queues", queue), why);
  for (const json::value& queue : items_of(rows))
    if (flag_at(queue, "warren_paused") && !flag_at(queue, "exclusive"))
      held_back_[{vhost, text_at(queue, "name")}] =
          fmt::format("{} is paused at the source; its messages stay there until it is resumed",
                      title_of("queues", queue));
  std::erase_if(queues, [&](const Queue& one) { return held_back_.contains({vhost, one.name}); });
  assume_delivery_limits(policies_, rows, queues);
  for (Queue& queue : queues)
    if (const auto found = here.find({vhost, queue.name}); found != here.end())
      queue.capacity = limits.capacity_of(found->second);
  return {};
}

}  // namespace warren::migration
