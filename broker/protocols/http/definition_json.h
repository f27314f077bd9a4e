// Definitions as RabbitMQ writes them in files and answers, and the members that people write in
// more than one way. Pure: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "broker/catalog/snapshot.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

constexpr std::string_view cluster_name_parameter = "cluster_name";
// RabbitMQ has these among its parameters.
constexpr std::string_view limits_component = "vhost-limits";
constexpr std::string_view policy_component = "policy";
constexpr std::string_view operator_policy_component = "operator_policy";
// RabbitMQ's files have this text for a void, and it imports no null. So an entry of ours that has
// either keeps its real arguments in a member of their own.
constexpr std::string_view void_text = "undefined";
constexpr std::string_view real_arguments = "warren_arguments";

boost::json::object user_json(const catalog::Snapshot& catalog, const catalog::UserInfo& user);
boost::json::object limits_json(const catalog::Snapshot& catalog, catalog::LimitOf of,
                                const std::string& owner);
// Of all vhosts, with their limits and the operators' policies.
boost::json::array parameters_json(const catalog::Snapshot& catalog);
boost::json::array global_parameters_json(const catalog::Snapshot& catalog);

// The member "tags": "administrator,monitoring", or an array of them.
std::vector<std::string> tags_of(const boost::json::object& members);
// A flag may be text. None: it is absent or null. Error: 400.
std::expected<std::optional<bool>, Response> flag_of(const boost::json::object& members,
                                                     std::string_view name);

}  // namespace warren::http
