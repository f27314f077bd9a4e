// The rules of a retained store: a hidden stream that keeps only the newest message of each MQTT
// topic. StreamLog applies them. Each function requires `record.retained`. Pure.
// MQTT 5 §3.3.1.3; docs/internals/decisions/0029-retained-messages.md.
#pragma once

#include <cstddef>
#include <cstdint>

#include "broker/queue/enqueue.h"
#include "broker/queue/state/body_references.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

enum class RetainResult : std::uint8_t {
  stored,   // the caller counts the reference to the message
  deleted,  // its body is empty
  refused,  // it is fenced, has no topic, or has a new one that exceeds the store's limit
};

// `size` is that of the whole body.
RetainResult retain_message(QueueRecord& record, const Enqueue& command, std::uint32_t size,
                            BodyReferences& bodies, Effects& effects);

// Drops up to `limit` expired messages, and returns how many.
std::size_t expire_retained(QueueRecord& record, Stamp now, std::size_t limit,
                            BodyReferences& bodies, Effects& effects);

}  // namespace warren::queue
