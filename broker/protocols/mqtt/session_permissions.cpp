#include "broker/protocols/mqtt/session_permissions.h"

#include <utility>

#include "broker/protocols/mqtt/session/mqtt_queues.h"

namespace warren::mqtt {

void SessionPermissions::collect(const ConnectionContext& context, bool clean_start) {
  using service::Access, service::Resource;
  const catalog::Snapshot& snapshot = context.client.context().catalog();
  const std::string& vhost = context.client.login().vhost();
  for (const QueueId id : mqtt_session_queues(snapshot, vhost, context.client_id)) {
    const std::string& name = snapshot.queue(id)->name;
    require({Resource::queue, clean_start ? Access::configure : Access::read, name});
    if (clean_start) continue;
    bool has_subscription = false;
    snapshot.mqtt_bindings().visit(vhost, name, [&](const catalog::BindingInfo& binding) {
      if (binding.source != context.settings.exchange) return;
      has_subscription = true;
      if (binding.destination != name)
        require({Resource::queue, Access::read, binding.destination});
      require({Resource::topic, Access::read, binding.routing_key});
    });
    if (has_subscription) require({Resource::exchange, Access::read, context.settings.exchange});
  }
}

void SessionPermissions::require(Permission permission) {
  if (!granted_.contains(permission)) unchecked_.insert(std::move(permission));
}

Result<void> SessionPermissions::check(const ConnectionContext& context) {
  service::Login& login = context.client.login();
  const catalog::Snapshot& snapshot = context.client.context().catalog();
  while (!unchecked_.empty()) {
    const auto& [resource, access, name] = *unchecked_.begin();
    Result<void> allowed =
        resource == service::Resource::topic
            ? login.permissions().check_bind(snapshot, context.settings.exchange, name)
            : login.may(access, resource, name);
    if (!allowed) return allowed;
    granted_.insert(unchecked_.extract(unchecked_.begin()));
  }
  return {};
}

Result<void> check_session_expiry_permission(const ConnectionContext& context) {
  service::Login& login = context.client.login();
  const catalog::Snapshot& snapshot = context.client.context().catalog();
  for (const QueueId id : mqtt_session_queues(snapshot, login.vhost(), context.client_id)) {
    const catalog::QueueInfo& info = *snapshot.queue(id);
    if (info.exclusive) continue;
    Result<void> allowed =
        login.may(service::Access::configure, service::Resource::queue, info.name);
    if (!allowed) return allowed;
  }
  return {};
}

}  // namespace warren::mqtt
