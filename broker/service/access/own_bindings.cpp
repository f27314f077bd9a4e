#include "broker/service/access/own_bindings.h"

#include "broker/catalog/binding_arguments.h"
#include "broker/catalog/definitions.h"

namespace warren::service {

bool OwnBindings::exists(const catalog::Snapshot& catalog, const Key& key) {
  const auto& [id, exchange, routing_key, arguments] = key;
  const catalog::QueueInfo* queue = catalog.queue(id);
  return queue != nullptr &&
         catalog.has_binding({queue->vhost, exchange, catalog::DestinationKind::queue, queue->name,
                              routing_key, arguments});
}

void OwnBindings::add(const catalog::Snapshot& catalog, Login& login, const catalog::Bind& bind,
                      bool is_subscription, std::uint64_t checked) {
  const catalog::QueueInfo* queue = catalog.queue(bind.vhost, bind.destination);
  if (bind.kind != catalog::DestinationKind::queue || queue == nullptr ||
      !(is_subscription || queue->exclusive || queue->auto_delete))
    return;
  if (allowed_at_.size() > 2 * pruned_size_) {
    std::erase_if(allowed_at_, [&](const auto& one) { return !exists(catalog, one.first); });
    pruned_size_ = allowed_at_.size();
  }
  const catalog::BindingArguments arguments(bind.arguments, bind.arguments_octets);
  allowed_at_[{queue->id, bind.source, bind.routing_key, std::string(arguments.identity())}] =
      checked;
  login.permissions().recheck_since(checked);
}

Result<void> OwnBindings::check(const catalog::Snapshot& catalog, Login& login, QueueId queue) {
  const std::uint64_t version = login.permission_version();
  for (auto at = allowed_at_.lower_bound({queue, {}, {}, {}});
       at != allowed_at_.end() && std::get<QueueId>(at->first) == queue; ++at) {
    auto& [key, allowed_at] = *at;
    if (allowed_at == version || !exists(catalog, key)) continue;
    if (auto allowed = login.may_subscribe(std::get<1>(key), std::get<2>(key)); !allowed)
      return allowed;
    allowed_at = version;
  }
  return {};
}

}  // namespace warren::service
