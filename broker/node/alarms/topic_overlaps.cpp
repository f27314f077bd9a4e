#include "broker/node/alarms/topic_overlaps.h"

#include <fmt/format.h>

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/base/pattern.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/topics/guarded_topics.h"

namespace warren {

namespace {

// A topic whose name looks like that of another topic's partition.
struct AmbiguousTopic {
  std::string name;
  std::string own_partition, other_partition;

  // A pattern that is meant for this topic would also match its partitions.
  bool is_matched_by_accident(const Pattern& pattern) const {
    return pattern.found_in(name) && pattern.found_in(other_partition) &&
           !pattern.found_in(own_partition);
  }
};

std::optional<AmbiguousTopic> as_ambiguous(const catalog::Snapshot& catalog,
                                           const catalog::Topic& topic) {
  const std::size_t hyphen = topic.name().rfind('-');
  if (hyphen == std::string::npos || guarded_topic(catalog, topic.vhost(), topic.name()))
    return std::nullopt;
  const std::string prefix = topic.name().substr(0, hyphen);
  const auto other = find_topic(catalog, topic.vhost(), prefix);
  const bool has_other = other && other->is_super_stream();
  if (!has_other && !topic.is_super_stream()) return std::nullopt;
  return AmbiguousTopic{
      topic.name(),
      topic.is_super_stream() ? topic.first_stream().name
                              : catalog::partition_name(topic.name(), 0),
      has_other ? other->first_stream().name : catalog::partition_name(prefix, 0)};
}

// The reverse case: the pattern for the topic `orders-1` also matches partition 1 of `orders`.
std::optional<AmbiguousTopic> namesake_partition(const catalog::Snapshot& catalog,
                                                 const catalog::Topic& topic) {
  const catalog::QueueInfo* stream = catalog.queue(topic.vhost(), topic.name());
  const auto owner = stream == nullptr ? std::nullopt : topic_of(catalog, *stream);
  if (!owner || owner->id() == topic.id()) return std::nullopt;
  return AmbiguousTopic{stream->name,
                        catalog::partition_name(owner->name(), owner->partition_count()),
                        topic.first_stream().name};
}

constexpr std::size_t max_named_overlaps = 10;

// An exchange or a queue that has a guarded topic as its alternate or dead-letter exchange.
struct RouteIntoTopic {
  const char* kind;
  std::string source, topic, partition;
};

std::map<std::string, std::vector<RouteIntoTopic>> routes_into_topics(
    const catalog::Snapshot& catalog) {
  std::map<std::string, std::vector<RouteIntoTopic>> by_vhost;
  if (catalog.topics().by_name.empty()) return by_vhost;
  const auto add = [&](const char* kind, const auto& source, const std::string& target) {
    if (const auto topic = guarded_topic(catalog, source.vhost, target))
      by_vhost[source.vhost].push_back({kind, source.name, target, topic->first_stream().name});
  };
  catalog.for_each_exchange([&](const catalog::ExchangeInfo& exchange) {
    if (exchange.has_alternate) add("exchange", exchange, exchange.alternate);
  });
  catalog.visit_queues([&](const catalog::QueueInfo& queue) {
    if (const auto* target = catalog::find_argument(queue.arguments, "x-dead-letter-exchange"))
      add("queue", queue, target->value);
  });
  return by_vhost;
}

// Before a topic exists, permission on its name is enough to declare such a route.
void check_routes_into_topics(const catalog::Snapshot& catalog,
                              std::vector<inspect::SecurityFinding>& findings) {
  const auto by_vhost = routes_into_topics(catalog);
  std::set<std::string> cases;
  catalog.for_each_permission([&](const catalog::PermissionInfo& permission) {
    const auto routes = by_vhost.find(permission.vhost);
    if (routes == by_vhost.end() || permission.configure.empty()) return;
    const Pattern configure = Pattern::compile_or_nothing(permission.configure);
    const Pattern write = Pattern::compile_or_nothing(permission.write);
    for (const RouteIntoTopic& route : routes->second)
      if (cases.size() < max_named_overlaps && configure.found_in(route.source) &&
          write.found_in(route.topic) && !write.found_in(route.partition))
        cases.insert(fmt::format("'{}' in vhost '{}' for user '{}' through {} '{}'", route.topic,
                                 permission.vhost, permission.user, route.kind, route.source));
  });
  if (cases.empty()) return;
  findings.push_back(
      {"topic_overlap",
       fmt::format("A topic is the alternate or dead-letter exchange of a user who may not write "
                   "to it: {}{}",
                   fmt::join(cases, ", "),
                   cases.size() == max_named_overlaps ? ", and possibly more" : ""),
       "Delete that exchange or queue, and narrow the patterns with 'warrenctl set_permissions'"});
}

}  // namespace

void check_topic_overlaps(const catalog::Snapshot& catalog,
                          std::vector<inspect::SecurityFinding>& findings) {
  check_routes_into_topics(catalog, findings);
  std::map<std::string, std::vector<AmbiguousTopic>> by_vhost;
  for (const catalog::Topic& topic : list_topics(catalog))
    for (const auto& ambiguous : {as_ambiguous(catalog, topic), namesake_partition(catalog, topic)})
      if (ambiguous) by_vhost[topic.vhost()].push_back(*ambiguous);
  std::set<std::string> cases;
  catalog.for_each_permission([&](const catalog::PermissionInfo& permission) {
    const auto topics = by_vhost.find(permission.vhost);
    if (topics == by_vhost.end()) return;
    for (const std::string& text :
         std::set{permission.configure, permission.write, permission.read}) {
      const Pattern pattern = Pattern::compile_or_nothing(text);
      for (const AmbiguousTopic& topic : topics->second)
        if (cases.size() < max_named_overlaps && topic.is_matched_by_accident(pattern))
          cases.insert(fmt::format("'{}' in vhost '{}' for user '{}'", topic.name, permission.vhost,
                                   permission.user));
    }
  });
  if (cases.empty()) return;
  findings.push_back({"topic_overlap",
                      fmt::format("Permissions for one topic also match a name of another: {}{}",
                                  fmt::join(cases, ", "),
                                  cases.size() == max_named_overlaps ? ", and possibly more" : ""),
                      "Narrow the patterns with 'warrenctl set_permissions', for example to "
                      "^orders(-[0-9]{1,2})?$"});
}

}  // namespace warren
