#include "broker/protocols/http/definitions/definition_events.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/catalog/arguments.h"
#include "broker/json/amqp_table.h"
#include "broker/protocols/http/admin/policies.h"
#include "broker/protocols/http/definitions/saved_topics.h"
#include "broker/protocols/http/messaging/amqp_json.h"
#include "broker/protocols/http/messaging/arguments.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using catalog::Change;

json::object arguments_of(const auto& item) {
  return arguments_json(rows_of(item.arguments, item.arguments_octets));
}

json::object arguments_of(const catalog::BindingInfo& binding) {
  return arguments_json(rows_of(binding.arguments.parsed(), binding.arguments.encoded()));
}

json::object fields_of(const catalog::VhostInfo& vhost) {
  return {{"name", vhost.name},
          {"description", vhost.description},
          {"tags", texts_json(vhost.metadata.tags)}};
}

json::object fields_of(const catalog::UserInfo& user) {
  return {{"name", user.name}, {"tags", texts_json(user.tags)}};
}

json::object fields_of(const catalog::PermissionInfo& it) {
  return {{"user", it.user},
          {"vhost", it.vhost},
          {"configure", it.configure},
          {"write", it.write},
          {"read", it.read}};
}

json::object fields_of(const catalog::TopicPermissionInfo& it) {
  return {{"user", it.user},
          {"vhost", it.vhost},
          {"exchange", it.exchange},
          {"write", it.write},
          {"read", it.read}};
}

json::object fields_of(const catalog::LimitInfo& limit) {
  if (limit.of == catalog::LimitOf::user)
    return {{"name", limit.owner}, {limit.limit, limit.value}};
  return {{"name", "limits"}, {"vhost", limit.owner}, {limit.limit, limit.value}};
}

json::object fields_of(const catalog::PolicyInfo& policy) {
  json::object out = policy_json(policy);
  out["name"] = policy.name;
  out["vhost"] = policy.vhost;
  return out;
}

json::object fields_of(const catalog::ParameterInfo& parameter) {
  if (parameter.component.empty()) return {{"name", parameter.name}};
  return {{"name", parameter.name}, {"vhost", parameter.vhost}, {"component", parameter.component}};
}

json::object fields_of(const catalog::ExchangeInfo& it) {
  return {{"name", it.name},
          {"vhost", it.vhost},
          {"type", it.type},
          {"durable", it.durable},
          {"auto_delete", it.auto_delete},
          {"internal", it.internal},
          {"arguments", arguments_of(it)}};
}

json::object fields_of(const catalog::QueueInfo& it) {
  return {{"name", it.name},
          {"vhost", it.vhost},
          {"type", catalog::queue_type_of(it.arguments)},
          {"durable", it.durable},
          {"auto_delete", it.auto_delete},
          {"exclusive", it.exclusive},
          {"arguments", arguments_of(it)}};
}

json::object fields_of(const catalog::BindingInfo& it) {
  const bool to_exchange = it.kind == catalog::DestinationKind::exchange;
  return {{"vhost", it.vhost},
          {"source_name", it.source},
          {"source_kind", "exchange"},
          {"destination_name", it.destination},
          {"destination_kind", to_exchange ? "exchange" : "queue"},
          {"routing_key", it.routing_key},
          {"arguments", arguments_of(it)}};
}

const catalog::TopicDefinition& definition_in(const catalog::TopicRecord* topic) {
  static const catalog::TopicDefinition none;
  return topic != nullptr && topic->config ? topic->config->definition : none;
}

json::object fields_of(const catalog::TopicRecord& it) {
  return {{"name", it.name},
          {"vhost", it.vhost},
          {"settings", topic_settings_json(definition_in(&it))}};
}

class Events {
 public:
  template <typename Item>
  void add(const std::vector<Change<Item>>& changes, std::string_view added,
           std::string_view removed) {
    for (const Change<Item>& change : changes) {
      if (change.is == nullptr) removed_.push_back(event(removed, *change.was));
      if (change.was == nullptr) added_.push_back(event(added, *change.is));
    }
  }
  // As add(), for items that can be overwritten: a changed value is reported as set again.
  template <typename Item>
  void add_settings(const std::vector<Change<Item>>& changes, std::string_view set,
                    std::string_view cleared) {
    add(changes, set, cleared);
    add_updates(changes, set, [](const Item& a, const Item& b) { return differ(a, b); });
  }
  template <typename Item>
  void add_updates(const std::vector<Change<Item>>& changes, std::string_view name,
                   const auto& is_relevant) {
    for (const Change<Item>& change : changes)
      if (change.was != nullptr && change.is != nullptr && is_relevant(*change.was, *change.is))
        added_.push_back(event(name, *change.is));
  }

  // A topic's creation and deletion show in the events of its exchange and streams.
  void add_topic_settings(const std::vector<Change<catalog::TopicRecord>>& changes) {
    for (const auto& [was, is] : changes)
      if (is != nullptr && definition_in(was).settings != definition_in(is).settings)
        added_.push_back(event("topic.settings.set", *is));
  }

  std::vector<json::object> take() {
    std::ranges::reverse(removed_);
    std::ranges::move(added_, std::back_inserter(removed_));
    return std::move(removed_);
  }

 private:
  static json::object event(std::string_view name, const auto& item) {
    json::object out{{"event", name}};
    const json::object fields = fields_of(item);
    out.insert(fields.begin(), fields.end());
    return out;
  }
  static bool differ(const catalog::ParameterInfo& a, const catalog::ParameterInfo& b) {
    return a.value != b.value;
  }
  template <typename Item>
  static bool differ(const Item& a, const Item& b) {
    return fields_of(a) != fields_of(b);
  }

  std::vector<json::object> removed_, added_;
};

template <typename Item>
std::vector<Change<Item>> only(std::vector<Change<Item>> changes, const auto& is_wanted) {
  std::erase_if(changes, [&](const Change<Item>& change) { return !is_wanted(change.item()); });
  return changes;
}

void add_accounts(Events& events, const catalog::Changes& changes) {
  using User = catalog::UserInfo;
  using Vhost = catalog::VhostInfo;
  events.add(changes.vhosts, "vhost.created", "vhost.deleted");
  events.add_updates(changes.vhosts, "vhost.updated", [](const Vhost& a, const Vhost& b) {
    return a.description != b.description || a.metadata != b.metadata;
  });
  events.add(changes.users, "user.created", "user.deleted");
  events.add_updates(changes.users, "user.password.changed", [](const User& a, const User& b) {
    return (a.password_hash != b.password_hash || a.scram_keys != b.scram_keys) &&
           !b.password_hash.empty();
  });
  events.add_updates(changes.users, "user.password.cleared", [](const User& a, const User& b) {
    return !a.password_hash.empty() && b.password_hash.empty();
  });
  events.add_updates(changes.users, "user.tags.set",
                     [](const User& a, const User& b) { return a.tags != b.tags; });
  events.add_settings(changes.permissions, "permission.created", "permission.deleted");
  events.add_settings(changes.topic_permissions, "topic.permission.created",
                      "topic.permission.deleted");
  const auto of_vhost = [](const auto& limit) { return limit.of == catalog::LimitOf::vhost; };
  events.add_settings(only(changes.limits, of_vhost), "vhost.limits.set", "vhost.limits.cleared");
  events.add_settings(only(changes.limits, std::not_fn(of_vhost)), "user.limits.set",
                      "user.limits.cleared");
}

json::value event_value(const amqp::FieldTable& table) {
  return json_util::from_table(table);
}
json::value event_value(const auto& value) {
  return json::value(value);
}

}  // namespace

json::object event_json(const service::Event& event) {
  json::object out{{"event", event.name}};
  for (const auto& [name, value] : event.fields)
    out[name] = std::visit([](const auto& one) { return event_value(one); }, value);
  return out;
}

std::vector<json::object> definition_events(const catalog::Changes& changes) {
  Events events;
  add_accounts(events, changes);
  const auto of_operator = [](const catalog::PolicyInfo& policy) { return policy.of_operator; };
  events.add_settings(only(changes.policies, std::not_fn(of_operator)), "policy.set",
                      "policy.cleared");
  events.add_settings(only(changes.policies, of_operator), "policy.set", "operator.policy.cleared");
  events.add_settings(changes.parameters, "parameter.set", "parameter.cleared");
  events.add(changes.exchanges, "exchange.created", "exchange.deleted");
  events.add(changes.queues, "queue.created", "queue.deleted");
  events.add(changes.bindings, "binding.created", "binding.deleted");
  events.add_topic_settings(changes.topics);
  return events.take();
}

}  // namespace warren::http
