#include "broker/service/queue_type.h"

#include "broker/catalog/arguments.h"
#include "broker/service/names.h"

namespace warren::service {

amqp::FieldTable with_default_type(const catalog::Snapshot& catalog, const std::string& vhost,
                                   const QueueDeclaration& queue, std::string_view fallback) {
  constexpr const char* argument = "x-queue-type";
  const catalog::VhostInfo* info = catalog.vhost(vhost);
  const bool has_own = info != nullptr && !info->metadata.default_queue_type.empty();
  const std::string type(has_own ? info->metadata.default_queue_type : fallback);
  amqp::FieldTable arguments = queue.arguments;
  // Only classic queues can be these.
  if (type == "classic" || !queue.durable || queue.exclusive || queue.auto_delete ||
      queue.name.empty())
    return arguments;
  const catalog::QueueInfo* current = catalog.queue(vhost, without_line_ends(queue.name));
  if (current != nullptr && catalog::queue_type_of(current->arguments) == "classic") {
    const bool untyped = catalog::find_argument(current->arguments, argument) == nullptr;
    if (untyped && type == "quorum" && arguments.as_string(argument) == type)
      arguments.erase(argument);
  } else if (!arguments.contains(argument)) {
    arguments.add(argument, type);
  }
  return arguments;
}

}  // namespace warren::service
