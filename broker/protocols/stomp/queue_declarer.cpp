#include "broker/protocols/stomp/queue_declarer.h"

#include <utility>

#include "broker/protocols/stomp/codec/arguments.h"

namespace warren::stomp {

bool QueueDeclarer::needs_declare(const Destination& destination) {
  if (destination.kind != Destination::Kind::queue) return false;
  const CatalogIndex index = context_.client.context().catalog().index();
  if (index == last_index_ && destination.key == last_name_) return false;
  const catalog::QueueInfo* queue = context_.find_queue(destination.key);
  if (queue == nullptr || !declared_.contains(queue->id)) return true;
  last_name_ = destination.key;
  last_index_ = index;
  return false;
}

Checked<void> QueueDeclarer::declare(const Head& head, Destination::Kind kind,
                                     const std::optional<std::string>& name,
                                     const service::Topology::Declared& then,
                                     std::string_view selector) {
  Checked<QueueOptions> options = queue_options(head, kind);
  if (!options) return std::unexpected(options.error());
  service::QueueDeclaration declaration{.name = name.value_or(""),
                                        .durable = options->durable,
                                        .exclusive = options->exclusive,
                                        .auto_delete = options->auto_delete,
                                        .arguments = std::move(options->arguments),
                                        .wants_counts = false};
  if (!selector.empty()) declaration.arguments.add(durable_selector_argument, selector);
  if (!name) declaration.name_prefix = subscription_queue_prefix;
  return checked(channel_.topology().declare_queue(
      declaration, [this, then](const service::DeclaredQueue& queue) {
        remember(queue.name);
        then(queue);
      }));
}

void QueueDeclarer::remember(const std::string& name) {
  if (const catalog::QueueInfo* queue = context_.find_queue(name)) declared_.insert(queue->id);
  if (declared_.size() < prune_at_) return;
  const catalog::Snapshot& catalog = context_.client.context().catalog();
  std::erase_if(declared_, [&catalog](QueueId id) { return catalog.queue(id) == nullptr; });
  prune_at_ = 2 * declared_.size();
}

}  // namespace warren::stomp
