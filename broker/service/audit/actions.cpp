#include "broker/service/audit/actions.h"

#include <fmt/format.h>

#include <variant>
#include <vector>

#include "broker/catalog/topics/topic_settings.h"

namespace warren::service {

namespace {

std::string quoted_list(const std::vector<std::string>& names) {
  std::vector<std::string> all;
  all.reserve(names.size());
  for (const std::string& name : names)
    all.push_back(quoted_name(name));
  return fmt::format("[{}]", fmt::join(all, ", "));
}

std::string settings_text(const auto& settings) {
  std::vector<std::string> all;
  all.reserve(settings.size());
  for (const auto& setting : settings)
    if (!catalog::is_internal_setting(setting.name))
      all.push_back(setting.name + "=" + setting.value);
  return quoted_list(all);
}

std::string binding_text(const catalog::Bind& it) {
  const bool to_queue = it.kind == catalog::DestinationKind::queue;
  return fmt::format("binding from exchange {} to {} with key {}", quoted_name(it.source),
                     name_in_vhost(to_queue ? "queue" : "exchange", it.destination, it.vhost),
                     quoted_name(it.routing_key));
}

std::string policy_text(const auto& it) {
  return name_in_vhost(it.of_operator ? "operator policy" : "policy", it.name, it.vhost);
}

std::string limit_text(const auto& it) {
  return fmt::format("limit {} of {} {}", quoted_name(it.limit),
                     it.of == catalog::LimitOf::user ? "user" : "vhost", quoted_name(it.owner));
}

std::string parameter_action(std::string_view verb, const auto& it) {
  if (it.component == catalog::internal_component) return {};
  if (it.component.empty())
    return fmt::format("{} global parameter {}", verb, quoted_name(it.name));
  return fmt::format("{} {} {}", verb, quoted_name(it.component),
                     name_in_vhost("parameter", it.name, it.vhost));
}

std::string action_text(const catalog::DeclareExchange& it) {
  return name_in_vhost("create exchange", it.name, it.vhost);
}
std::string action_text(const catalog::DeleteExchange& it) {
  return name_in_vhost("delete exchange", it.name, it.vhost);
}
std::string action_text(const catalog::DeclareQueue& it) {
  return name_in_vhost("create queue", it.name, it.vhost);
}
std::string action_text(const catalog::DeclareSuperStream& it) {
  return fmt::format("{}, {} partitions", name_in_vhost("create super stream", it.name, it.vhost),
                     it.partitions.size());
}
std::string action_text(const catalog::CreateTopic& it) {
  return fmt::format("{}, {} partitions, settings {}",
                     name_in_vhost("create topic", it.name, it.vhost), it.partitions,
                     settings_text(it.definition.settings));
}
std::string action_text(const catalog::ExtendTopic& it) {
  return fmt::format("create partitions {} to {} of {}", it.from, it.to - 1,
                     name_in_vhost("topic", it.name, it.vhost));
}
std::string action_text(const catalog::AlterTopic& it) {
  return fmt::format("{}, set {}, reset {}", name_in_vhost("alter topic", it.name, it.vhost),
                     settings_text(it.set),
                     it.erases_others ? "all others" : quoted_list(it.erased));
}
std::string action_text(const catalog::DeleteTopic& it) {
  return name_in_vhost("delete topic", it.name, it.vhost);
}
std::string action_text(const catalog::ImportTopic& it) {
  return fmt::format("{}, settings {}", name_in_vhost("import topic", it.name, it.vhost),
                     settings_text(it.definition.settings));
}
std::string action_text(const catalog::DeleteQueue& it) {
  return fmt::format("delete queue {}", it.queue.value);
}
std::string action_text(const catalog::PauseQueue& it) {
  return name_in_vhost(it.paused ? "pause queue" : "resume queue", it.name, it.vhost);
}
std::string action_text(const catalog::Bind& it) {
  return "create " + binding_text(it);
}
std::string action_text(const catalog::Unbind& it) {
  return "delete " + binding_text(it);
}

std::string action_text(const catalog::PutVhost& it) {
  std::string text = "set vhost " + quoted_name(it.name);
  if (it.tracing) text += fmt::format(", tracing {}", *it.tracing);
  return text;
}
std::string action_text(const catalog::DescribeVhost& it) {
  std::string text = "set vhost " + quoted_name(it.name);
  if (it.protected_from_deletion)
    text += fmt::format(", protected {}", *it.protected_from_deletion);
  return text;
}
std::string action_text(const catalog::DeleteVhost& it) {
  return "delete vhost " + quoted_name(it.name);
}
std::string action_text(const catalog::PutUser& it) {
  return fmt::format("set user {}, tags {}", quoted_name(it.name), quoted_list(it.tags));
}
std::string action_text(const catalog::DeleteUser& it) {
  return "delete user " + quoted_name(it.name);
}

std::string action_text(const catalog::DeletePermission& it) {
  return name_in_vhost("delete permissions of user", it.user, it.vhost);
}
std::string action_text(const catalog::PutPermission& it) {
  if (it.deletes()) return action_text(catalog::DeletePermission{it.vhost, it.user});
  return fmt::format("set permissions of {}, configure {}, write {}, read {}",
                     name_in_vhost("user", it.user, it.vhost), quoted_name(it.configure),
                     quoted_name(it.write), quoted_name(it.read));
}
std::string action_text(const catalog::PutTopicPermission& it) {
  return fmt::format("set topic permissions of {}, exchange {}, write {}, read {}",
                     name_in_vhost("user", it.user, it.vhost), quoted_name(it.exchange),
                     quoted_name(it.write), quoted_name(it.read));
}
std::string action_text(const catalog::DeleteTopicPermission& it) {
  return name_in_vhost("delete topic permissions of user", it.user, it.vhost) +
         (it.exchange ? ", exchange " + quoted_name(*it.exchange) : "");
}

std::string action_text(const catalog::PutPolicy& it) {
  return fmt::format("set {}, pattern {}, priority {}, definition {}", policy_text(it),
                     quoted_name(it.pattern), it.priority, settings_text(it.definition));
}
std::string action_text(const catalog::DeletePolicy& it) {
  return "delete " + policy_text(it);
}
std::string action_text(const catalog::PutLimit& it) {
  return fmt::format("set {} to {}", limit_text(it), it.value);
}
std::string action_text(const catalog::DeleteLimit& it) {
  return "delete " + limit_text(it);
}
std::string action_text(const catalog::PutParameter& it) {
  return parameter_action("set", it);
}
std::string action_text(const catalog::DeleteParameter& it) {
  return parameter_action("delete", it);
}
std::string action_text(const catalog::MoveQueue& it) {
  return fmt::format("{} to group {}", name_in_vhost("move queue", it.name, it.vhost), it.target);
}
std::string action_text(const catalog::CancelMove& it) {
  return name_in_vhost("cancel the move of queue", it.name, it.vhost);
}
std::string action_text(const catalog::NameCluster& it) {
  return "set cluster name " + quoted_name(it.name);
}

}  // namespace

std::string quoted_name(std::string_view name) {
  std::string text = "'";
  for (const char c : name) {
    if (c == '\'' || c == '\\') text += '\\';
    text += c;
  }
  return text + "'";
}

std::string name_in_vhost(std::string_view kind, std::string_view name, std::string_view vhost) {
  return fmt::format("{} {} in vhost {}", kind, quoted_name(name), quoted_name(vhost));
}

std::string action_of(const catalog::Command& command) {
  const auto text_of = [](const auto& one) -> std::string {
    if constexpr (requires { action_text(one); })
      return action_text(one);
    else
      return {};
  };
  return std::visit(text_of, command);
}

}  // namespace warren::service
