// GET /api/definitions[/vhost]: all that is defined, as RabbitMQ's definition files have it; for
// administrators. What belongs to a connection, and what every vhost has, is left out.
#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <utility>

#include "broker/amqp_codec/table.h"
#include "broker/protocols/http/amqp_json.h"
#include "broker/protocols/http/definitions.h"
#include "broker/protocols/http/policy_json.h"
#include "broker/protocols/http/resources.h"

namespace warren::http {

namespace {

namespace json = boost::json;

// As they were given: what listings show of them is for people.
json::object arguments_as_given(std::string_view octets) {
  return table_json(amqp::decode_table_fields(octets).value_or(amqp::FieldTable()));
}

// Of one vhost, which its rows then need not name, or of all.
class Export {
 public:
  Export(const catalog::Snapshot& catalog, const Request& request)
      : catalog_(catalog), one_(request.part.contains("vhost")), vhost_(request.at("vhost")) {}

  json::object definitions() const {
    json::object out{{"product_name", "Warren"}};
    if (!one_) {
      out["users"] = users();
      out["vhosts"] = vhosts();
      out["permissions"] = permissions();
      out["topic_permissions"] = topic_permissions();
      out["global_parameters"] =
          json::array{json::object{{"name", "cluster_name"}, {"value", catalog_.cluster_name()}}};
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
    rows.push_back(std::move(row));
  }

  json::object limits_of(catalog::LimitOf of, const std::string& owner) const {
    json::object limits;
    catalog_.for_each_limit([&](const catalog::LimitInfo& info) {
      if (info.of == of && info.owner == owner) limits[info.limit] = info.value;
    });
    return limits;
  }

  json::array users() const {
    json::array rows;
    catalog_.for_each_user([&](const catalog::UserInfo& user) {
      rows.push_back(json::object{{"name", user.name},
                                  {"password_hash", user.password_hash},
                                  {"hashing_algorithm", user.hashing_algorithm},
                                  {"tags", json::array(user.tags.begin(), user.tags.end())},
                                  {"limits", limits_of(catalog::LimitOf::user, user.name)}});
    });
    return rows;
  }

  json::array vhosts() const {
    json::array rows;
    catalog_.for_each_vhost([&](const catalog::VhostInfo& vhost) {
      rows.push_back(json::object{
          {"name", vhost.name}, {"description", vhost.description}, {"tracing", vhost.tracing}});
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

  // RabbitMQ has limits of vhosts and operators' policies among its parameters.
  json::array parameters() const {
    json::array rows;
    catalog_.for_each_vhost([&](const catalog::VhostInfo& vhost) {
      json::object limits = limits_of(catalog::LimitOf::vhost, vhost.name);
      if (!limits.empty())
        add(rows, vhost.name,
            {{"component", "vhost-limits"}, {"name", "limits"}, {"value", std::move(limits)}});
    });
    for (const catalog::PolicyInfo& policy : catalog_.policies()->all())
      if (policy.of_operator)
        add(rows, policy.vhost,
            {{"component", "operator_policy"},
             {"name", policy.name},
             {"value", policy_json(policy)}});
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
      add(rows, queue.vhost,
          {{"name", queue.name},
           {"durable", queue.durable},
           {"auto_delete", queue.auto_delete},
           {"arguments", arguments_as_given(queue.arguments_octets)}});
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
  const std::string vhost_;
};

}  // namespace

boost::asio::awaitable<Response> get_definitions(Definitions& definitions, Request request) {
  const auto catalog = definitions.catalog();
  if (!catalog)
    co_return error_response(503, "service_unavailable", "this node has no cluster yet");
  if (request.part.contains("vhost") && !catalog->vhost_exists(request.at("vhost")))
    co_return not_found();
  co_return Response{200, Export(*catalog, request).definitions()};
}

}  // namespace warren::http
