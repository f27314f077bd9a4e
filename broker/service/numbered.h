// Publishes that their publisher has numbered, so that each is taken once: `x-publisher-id` and
// `x-publisher-sequence`. Pure: the conversation's reactor.
// docs/decisions/0016-numbers-and-keys.md.
#pragma once

#include <string_view>
#include <vector>

#include "broker/amqp_codec/properties.h"
#include "broker/base/result.h"
#include "broker/queue/publisher_book.h"

namespace warren::service {

// None for a message without these headers. Error: 406, one alone, or of a wrong type. Views what
// was scanned.
Result<queue::PublisherSequence> sequence_of(const amqp::PropertyScan& properties);

// How the headers are kept: by other names, so that who publishes a message again as it came does
// not publish a number again, and lose it. REQUIRES: sequence_of() found them.
void keep_sequence(const amqp::PropertyScan& properties, std::vector<amqp::HeaderEdit>& edits);
// Of properties that were kept so. Views them.
queue::PublisherSequence kept_sequence_of(std::string_view properties);

}  // namespace warren::service
