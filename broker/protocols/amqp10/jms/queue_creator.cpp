#include "broker/protocols/amqp10/jms/queue_creator.h"

#include <utility>
#include "broker/runtime/log.h"

namespace warren::amqp10 {

void QueueCreator::create(const std::string& name) {
  pending_.insert(name);
  if (std::exchange(is_declaring_, true)) return;
  error_.reset();
  channel_->publisher().hold();
  declare_next();
}

void QueueCreator::declare_next() {
  if (pending_.empty()) {
    is_declaring_ = false;
    return channel_->publisher().release();
  }
  const std::string name = *pending_.begin();
  const auto declared = [this, name](const service::DeclaredQueue&) {
    pending_.erase(name);
    declare_next();
  };
  channel_.attempt(
      [&] {
        return channel_->topology().declare_queue(
            {.name = name, .durable = true, .wants_counts = false}, declared);
      },
      [this, name](const Error& error) {
        pending_.erase(name);
        // Another client may have declared it with other properties.
        if (channel_.find_queue(name) == nullptr) {
          runtime::log_warning("the queue of a JMS message could not be created: {}", error.text);
          error_ = error;
        }
        declare_next();
      });
}

}  // namespace warren::amqp10
