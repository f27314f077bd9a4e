// GET /api/definitions[/vhost]: all that is defined, as RabbitMQ's definition files have it; for
// administrators. What belongs to a connection, and what every vhost has, is left out.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/base/utf8.h"
#include "broker/catalog/arguments.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/amqp_json.h"
#include "broker/protocols/http/aside.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/policy_json.h"
#include "broker/protocols/http/resources.h"
#include "broker/service/broker.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// As they were given: what listings show of them is for people.
json::object arguments_as_given(std::string_view octets) {
  return table_json(amqp::decode_table_fields(octets).value_or(amqp::FieldTable()));
}

// True: there is a void in it, or a text that looks like one.
bool spell_voids(json::value& value) {
  if (value.is_null()) value = void_text;
  bool found = value.is_string() && value.get_string() == void_text;
  if (value.is_array())
    for (json::value& item : value.get_array())
      found |= spell_voids(item);
  if (value.is_object())
    for (auto& member : value.get_object())
      found |= spell_voids(member.value());
  return found;
}

// Of one vhost, which its rows then need not name, or of all.
class Export {
 public:
  // `queue_type`: of vhosts that name none.
  Export(const catalog::Snapshot& catalog, const Request& request, std::string queue_type)
      : catalog_(catalog),
        one_(request.part.contains("vhost")),
        vhost_(request.at("vhost")),
        queue_type_(std::move(queue_type)) {}

  // RabbitMQ reads the version: without one it takes hashes for those of its oldest releases.
  json::object definitions(const std::string& version) const {
    json::object out{{"rabbit_version", version},
                     {"rabbitmq_version", version},
                     {"product_name", "Warren"},
                     {"product_version", version},
                     {"rabbitmq_definition_format", one_ ? "single_virtual_host" : "cluster"}};
    if (one_) {
      out["original_vhost_name"] = vhost_;
      out["explanation"] = "Definitions of virtual host '" + vhost_ + "'";
      out["description"] = catalog_.vhost(vhost_)->description;
      out["metadata"] = metadata(*catalog_.vhost(vhost_));
      out["limits"] = limits_json(catalog_, catalog::LimitOf::vhost, vhost_);
    } else {
      out["original_cluster_name"] = catalog_.cluster_name();
      out["explanation"] = "Definitions of cluster '" + catalog_.cluster_name() + "'";
      out["users"] = users();
      out["vhosts"] = vhosts();
      out["permissions"] = permissions();
      out["topic_permissions"] = topic_permissions();
      out["global_parameters"] = global_parameters_json(catalog_);
    }
    out["parameters"] = parameters();
    out["policies"] = policies();
    out["queues"] = queues();
    out["exchanges"] = exchanges();
    out["bindings"] = bindings();
    return out;
  }

 private:
  void add(json::array& rows, const std::string& vhost, json::object row) const {
    if (one_ && vhost != vhost_) return;
    if (!one_) row["vhost"] = vhost;
    if (json::value* arguments = row.if_contains("arguments"))
      if (json::value real = *arguments; spell_voids(*arguments))
        row[real_arguments] = std::move(real);
    rows.push_back(std::move(row));
  }

  const std::string& queue_type_in(const catalog::VhostInfo& vhost) const {
    const std::string& own = vhost.metadata.default_queue_type;
    return own.empty() ? queue_type_ : own;
  }

  json::object metadata(const catalog::VhostInfo& vhost) const {
    json::object out{{"description", vhost.description},
                     {"tags", json::array(vhost.metadata.tags.begin(), vhost.metadata.tags.end())},
                     {"default_queue_type", queue_type_in(vhost)}};
    if (vhost.metadata.protected_from_deletion) out["protected_from_deletion"] = true;
    return out;
  }

  json::array users() const {
    json::array rows;
    catalog_.for_each_user([&](const auto& user) { rows.push_back(user_json(catalog_, user)); });
    return rows;
  }

  json::array vhosts() const {
    json::array rows;
    catalog_.for_each_vhost([&](const catalog::VhostInfo& vhost) {
      const json::object all = metadata(vhost);
      rows.push_back(json::object{{"name", vhost.name},
                                  {"description", vhost.description},
                                  {"tags", all.at("tags")},
                                  {"metadata", all},
                                  {"tracing", vhost.tracing}});
    });
    return rows;
  }

  json::array permissions() const {
    json::array rows;
    catalog_.for_each_permission([&](const catalog::PermissionInfo& info) {
      add(rows, info.vhost,
          {{"user", info.user},
           {"configure", info.configure},
           {"write", info.write},
           {"read", info.read}});
    });
    return rows;
  }

  json::array topic_permissions() const {
    json::array rows;
    catalog_.for_each_topic_permission([&](const catalog::TopicPermissionInfo& info) {
      add(rows, info.vhost,
          {{"user", info.user},
           {"exchange", info.exchange},
           {"write", info.write},
           {"read", info.read}});
    });
    return rows;
  }

  json::array parameters() const {
    json::array rows;
    for (json::value& row : parameters_json(catalog_)) {
      const std::string vhost = text_of(row.get_object(), "vhost");
      row.get_object().erase("vhost");
      add(rows, vhost, std::move(row.get_object()));
    }
    return rows;
  }

  json::array policies() const {
    json::array rows;
    for (const catalog::PolicyInfo& policy : catalog_.policies()->all()) {
      if (policy.of_operator) continue;
      json::object row = policy_json(policy);
      row["name"] = policy.name;
      add(rows, policy.vhost, std::move(row));
    }
    return rows;
  }

  json::array queues() const {
    json::array rows;
    catalog_.for_each_queue([&](const catalog::QueueInfo& queue) {
      if (queue.exclusive) return;
      const std::string_view type = catalog::queue_type_of(queue.arguments);
      json::object arguments = arguments_as_given(queue.arguments_octets);
      // It is older than its vhost's default, which an import would give it.
      if (type != queue_type_in(*catalog_.vhost(queue.vhost)))
        arguments.emplace("x-queue-type", type);
      add(rows, queue.vhost,
          {{"name", queue.name},
           {"type", type},
           {"durable", queue.durable},
           {"auto_delete", queue.auto_delete},
           {"arguments", std::move(arguments)}});
    });
    return rows;
  }

  json::array exchanges() const {
    json::array rows;
    catalog_.for_each_exchange([&](const catalog::ExchangeInfo& exchange) {
      if (exchange.name.empty() || exchange.name.starts_with("amq.")) return;
      add(rows, exchange.vhost,
          {{"name", exchange.name},
           {"type", exchange.type},
           {"durable", exchange.durable},
           {"auto_delete", exchange.auto_delete},
           {"internal", exchange.internal},
           {"arguments", arguments_as_given(exchange.arguments_octets)}});
    });
    return rows;
  }

  json::array bindings() const {
    json::array rows;
    catalog_.for_each_binding([&](const catalog::BindingInfo& binding) {
      const bool to_queue = binding.kind == catalog::DestinationKind::queue;
      const auto* queue = to_queue ? catalog_.queue(binding.vhost, binding.destination) : nullptr;
      if (queue != nullptr && queue->exclusive) return;
      add(rows, binding.vhost,
          {{"source", binding.source},
           {"destination", binding.destination},
           {"destination_type", to_queue ? "queue" : "exchange"},
           {"routing_key", binding.routing_key},
           {"arguments", arguments_as_given(binding.arguments_octets)}});
    });
    return rows;
  }

  const catalog::Snapshot& catalog_;
  const bool one_;
  const std::string vhost_, queue_type_;
};

}  // namespace

boost::asio::awaitable<Response> get_definitions(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!catalog)
    co_return error_response(503, "service_unavailable", "this node has no cluster yet");
  if (request.part.contains("vhost") && !catalog->vhost_exists(request.at("vhost")))
    co_return not_found();
  const auto broker = definitions.broker();
  const Export all(*catalog, request, broker ? broker->settings().default_queue_type : "classic");
  Response file;
  file.text =
      co_await aside(definitions, [&all, version = definitions.settings().rabbitmq_version] {
        return as_utf8(json::serialize(all.definitions(version)));
      });
  if (const auto name = request.query_value("download"))
    file.headers.emplace_back("Content-Disposition", "attachment; filename=" + *name);
  co_return file;
}

}  // namespace warren::http
