#include "broker/migration/plan/refusals.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <string_view>

#include "broker/base/pattern.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/policy/effective_policy.h"
#include "broker/catalog/policy/federation_settings.h"
#include "broker/catalog/unchecked_arguments.h"
#include "broker/federation/upstream.h"
#include "broker/migration/definition_filter.h"
#include "broker/shovel/definition.h"

namespace warren::migration {

namespace {

catalog::Arguments arguments_in(const json::value& object) {
  catalog::Arguments all;
  if (!object.is_object()) return all;
  for (const auto& [name, value] : object.get_object()) {
    const char* type = value.is_string()   ? "longstr"
                       : value.is_bool()   ? "bool"
                       : value.is_int64()  ? "long"
                       : value.is_double() ? "double"
                       : value.is_null()   ? "void"
                       : value.is_array()  ? "array"
                                           : "table";
    const std::string text = value.is_string()   ? text_at(object, name)
                             : value.is_double() ? fmt::to_string(value.get_double())
                                                 : json::serialize(value);
    if (const auto usual = catalog::with_usual_type({std::string(name), type, text}))
      all.push_back(*usual);
  }
  return all;
}

std::string reason_of(const auto& result) {
  return result ? "" : result.error().text;
}

std::string policy_refusal(const json::value& policy, bool of_operator) {
  if (!Pattern::compile(text_at(policy, "pattern"))) return "its pattern is not supported";
  catalog::PutPolicy put{.of_operator = of_operator,
                         .definition = arguments_in(member(policy, "definition"))};
  // An import removes these keys.
  std::erase_if(put.definition, [](const catalog::Argument& one) {
    return one.name.starts_with("ha-") || one.name == "queue-master-locator" ||
           (one.name.starts_with("federation-") && !catalog::is_federation_setting(one.name));
  });
  return put.definition.empty() ? "" : reason_of(catalog::check_policy_definition(put, true));
}

// These two return an empty string for an entry that is accepted.
std::string warren_refusal(std::string_view kind, const json::value& entry) {
  const std::string name = text_at(entry, "name"), vhost = text_at(entry, "vhost");
  const std::string component = text_at(entry, "component");
  const json::value& value = member(entry, "value");
  const catalog::Arguments arguments = arguments_in(member(entry, "arguments"));
  if (kind == "queues") return reason_of(catalog::check_queue_arguments(arguments, name, vhost));
  if (kind == "policies") return policy_refusal(entry, false);
  if (component == "operator_policy") return policy_refusal(value, true);
  if (component == shovel::component) return shovel::fault_of(value).value_or("");
  if (kind == "parameters") return federation::validation_error(component, value).value_or("");
  if (kind != "exchanges") return "";
  const auto type = catalog::routing_type(text_at(entry, "type"), arguments);
  return type ? reason_of(catalog::check_exchange_arguments(arguments, name, vhost))
              : reason_of(type);
}

std::string rabbitmq_refusal(std::string_view kind, const json::value& entry,
                             const json::value& overview) {
  const std::string type = text_at(entry, "type");
  const auto is_it = [&](const json::value& one) { return text_at(one, "name") == type; };
  const json::array& types = items_of(member(overview, "exchange_types"));
  if (kind == "exchanges" && !types.empty() && std::ranges::none_of(types, is_it))
    return fmt::format("enable the plugin for the type '{}' there", type);
  const json::object* arguments = member(entry, "arguments").if_object();
  const auto is_void = [](const auto& one) { return one.value().is_null(); };
  return kind == "bindings" && arguments != nullptr && std::ranges::any_of(*arguments, is_void)
             ? "it has an argument without a value"
             : "";
}

}  // namespace

std::vector<std::string> refused_definitions(const json::value& moving, const Api& api,
                                             const BrokerInventory& destination) {
  std::vector<std::string> all;
  for (const std::string_view kind : {"exchanges", "queues", "bindings", "policies", "parameters"})
    for (const json::value& entry : items_of(member(moving, kind))) {
      std::string reason = destination.is_rabbitmq()
                               ? rabbitmq_refusal(kind, entry, destination.overview)
                               : warren_refusal(kind, entry);
      if (kind == "queues" && text_at(entry, "name").starts_with("amq.") &&
          flag_at(entry, "durable") && !flag_at(entry, "auto_delete"))
        reason = "it has a server-generated name";
      if (text_at(entry, "source") == "amq.rabbitmq.event" &&
          !api.get(
              fmt::format("exchanges/{}/amq.rabbitmq.event", escaped(text_at(entry, "vhost")))))
        reason = "enable rabbitmq_event_exchange there";
      if (!reason.empty())
        all.push_back(
            fmt::format("The destination will refuse the {}: {}.", title_of(kind, entry), reason));
    }
  return all;
}

std::vector<Unreadable> unreadable_messages(const Api& api, const BrokerInventory& source,
                                            const std::string& vhost) {
  std::vector<Unreadable> all;
  if (!source.is_rabbitmq()) return all;
  const std::string path = "exchanges/" + escaped(vhost);
  const Outcome<json::value> rows = api.get(path + "?disable_stats=true&columns=vhost,name,type");
  if (!rows) return {Unreadable{"the delayed exchanges cannot be listed: " + rows.error()}};
  for (const json::value& row : items_of(*rows)) {
    if (text_at(row, "type") != "x-delayed-message") continue;
    const json::value details =
        api.get(path + "/" + escaped(text_at(row, "name"))).value_or(nullptr);
    // Each node keeps and counts only the messages that were published to it.
    if (const auto count = count_at(details, "messages_delayed"); count != 0u)
      all.push_back({fmt::format(
          "the {} holds {}, which cannot be read. Keep the source, and run the "
          "command again when all are due",
          title_of("exchanges", row),
          count ? quantity(*count, "delayed message") : "an unknown number of delayed messages")});
    else if (items_of(api.get("nodes?columns=name").value_or(nullptr)).size() != 1)
      all.push_back({fmt::format("the {} may hold delayed messages on the source's other nodes. "
                                 "Check its messages_delayed in the HTTP API of each",
                                 title_of("exchanges", row)),
                     true});
  }
  return all;
}

}  // namespace warren::migration
