// Message: a publish as a protocol hands it in, and what the broker reads from its properties. The
// log keeps properties as AMQP 0-9-1 encodes them, so every protocol brings them in that form.
// Pure: any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include "broker/amqp_codec/message.h"
#include "broker/base/result.h"
#include "broker/queue/content.h"
#include "broker/queue/duplicate_window.h"

namespace warren::service {

using Message = amqp::PublishedMessage;

// Names a publish in its answer, and rises within a conversation. 0: it wants no answer.
using PublishTag = std::uint64_t;

// The views live as long as `content`.
Message message_of(const queue::Content& content, bool mandatory);

// `end` with the whole of a body that came in pieces.
queue::Content whole_content(const queue::Content& end, std::span<const Bytes> pieces);

// `expiration` in milliseconds; nothing when absent. Error: 406.
Result<std::optional<std::uint64_t>> ttl_of(const amqp::PropertyScan& properties);

// Of the header `x-deduplication-header`, or `x-message-deduplication`; none without.
queue::DuplicateKey duplicate_key_of(const amqp::PropertyScan& properties);

}  // namespace warren::service
