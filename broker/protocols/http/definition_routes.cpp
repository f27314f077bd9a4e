// The addresses that show or change definitions and messages.
#include <array>

#include "broker/protocols/http/routes.h"

namespace warren::http {

namespace {

constexpr std::array routes{
    DefinitionRoute{"GET", "definitions", get_definitions},
    DefinitionRoute{"GET", "definitions/:vhost", get_definitions},
    DefinitionRoute{"POST", "definitions", post_definitions},
    DefinitionRoute{"POST", "definitions/:vhost", post_definitions},
    DefinitionRoute{"PUT", "vhosts/:name", put_vhost},
    DefinitionRoute{"DELETE", "vhosts/:name", delete_vhost},
    DefinitionRoute{"PUT", "users/:name", put_user},
    DefinitionRoute{"DELETE", "users/:name", delete_user},
    DefinitionRoute{"PUT", "permissions/:vhost/:user", put_permission},
    DefinitionRoute{"DELETE", "permissions/:vhost/:user", delete_permission},
    DefinitionRoute{"GET", "topic-permissions", get_topic_permissions},
    DefinitionRoute{"GET", "topic-permissions/:vhost/:user", get_topic_permissions},
    DefinitionRoute{"GET", "vhosts/:vhost/topic-permissions", get_topic_permissions},
    DefinitionRoute{"GET", "users/:user/topic-permissions", get_topic_permissions},
    DefinitionRoute{"PUT", "topic-permissions/:vhost/:user", put_topic_permission},
    DefinitionRoute{"DELETE", "topic-permissions/:vhost/:user", delete_topic_permission},
    DefinitionRoute{"DELETE", "topic-permissions/:vhost/:user/:exchange", delete_topic_permission},
    DefinitionRoute{"GET", "vhost-limits", get_vhost_limits, Needs::login},
    DefinitionRoute{"GET", "vhost-limits/:vhost", get_vhost_limits, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "vhost-limits/:vhost/:limit", put_vhost_limit},
    DefinitionRoute{"DELETE", "vhost-limits/:vhost/:limit", delete_vhost_limit},
    DefinitionRoute{"GET", "user-limits", get_user_limits},
    DefinitionRoute{"GET", "user-limits/:user", get_user_limits},
    DefinitionRoute{"PUT", "user-limits/:user/:limit", put_user_limit},
    DefinitionRoute{"DELETE", "user-limits/:user/:limit", delete_user_limit},
    DefinitionRoute{"GET", "policies", get_policies, Needs::login},
    DefinitionRoute{"GET", "policies/:vhost", get_policies, Needs::to_see_vhost},
    DefinitionRoute{"GET", "policies/:vhost/:name", get_policies, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "policies/:vhost/:name", put_user_policy, Needs::policymaker},
    DefinitionRoute{"DELETE", "policies/:vhost/:name", delete_user_policy, Needs::policymaker},
    DefinitionRoute{"GET", "operator-policies", get_operator_policies, Needs::login},
    DefinitionRoute{"GET", "operator-policies/:vhost", get_operator_policies, Needs::to_see_vhost},
    DefinitionRoute{"GET", "operator-policies/:vhost/:name", get_operator_policies,
                    Needs::to_see_vhost},
    DefinitionRoute{"PUT", "operator-policies/:vhost/:name", put_operator_policy},
    DefinitionRoute{"DELETE", "operator-policies/:vhost/:name", delete_operator_policy},
    DefinitionRoute{"DELETE", "connections/:name", delete_connection},
    DefinitionRoute{"PUT", "queues/:vhost/:name", put_queue, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "queues/:vhost/:name", delete_queue, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "queues/:vhost/:name/contents", delete_contents, Needs::to_see_vhost},
    DefinitionRoute{"POST", "queues/:vhost/:queue/get", take_messages, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "exchanges/:vhost/:name", put_exchange, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "exchanges/:vhost/:name", delete_exchange, Needs::to_see_vhost},
    DefinitionRoute{"POST", "exchanges/:vhost/:exchange/publish", post_message,
                    Needs::to_see_vhost},
    DefinitionRoute{"POST", "bindings/:vhost/e/:from/:kind/:to", post_binding, Needs::to_see_vhost},
    DefinitionRoute{"DELETE", "bindings/:vhost/e/:from/:kind/:to/:key", delete_binding,
                    Needs::to_see_vhost},
    DefinitionRoute{"GET", "aliveness-test/:vhost", get_aliveness, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "stream/super-streams/:vhost/:name", put_super_stream},
    DefinitionRoute{"GET", "feature-flags", get_feature_flags, Needs::login},
    DefinitionRoute{"PUT", "feature-flags/:name/enable", enable_feature_flag},
    DefinitionRoute{"GET", "queues/:vhost/:queue/messages", get_messages, Needs::login},
    DefinitionRoute{"GET", "queues/:vhost/:queue/offsets", get_offsets, Needs::to_see_vhost},
    DefinitionRoute{"PUT", "queues/:vhost/:queue/offsets", put_offset, Needs::login},
};

}  // namespace

std::span<const DefinitionRoute> definition_routes() {
  return routes;
}

}  // namespace warren::http
