// /api/policies and /api/operator-policies.
#pragma once

#include <boost/json/object.hpp>
#include <expected>

#include "broker/protocols/http/routes.h"

namespace warren::http {

Handler put_user_policy, delete_user_policy, put_operator_policy, delete_operator_policy;

// The policy in the path and the body of a PUT. Error: 400.
std::expected<catalog::PutPolicy, Response> policy_in_request(const Context& context,
                                                              const Request& request,
                                                              bool of_operator);

// Without the policy's name and vhost. Pure.
boost::json::object policy_json(const catalog::PolicyInfo& policy);

}  // namespace warren::http
