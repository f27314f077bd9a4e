// RabbitMQ converts a message for each consumer whose protocol is not the publisher's, and each
// conversion loses something. These functions judge and complete the two *views* that it gives
// over AMQP 0-9-1 and AMQP 1.0. Pure: any thread.
// docs/internals/decisions/0039-migrating-all-protocols.md.
#pragma once

#include <cstdint>

#include "broker/migration/addressing.h"

namespace warren::migration {

// Turns a delivery over AMQP 1.0 into what the broker would have delivered over AMQP 0-9-1, and
// removes from its slice the annotations that belong to the delivery.
void complete_amqp10_delivery(Message& message);

// RabbitMQ 3 stores the sections of an AMQP 1.0 message in headers. Builds the slice from them.
void add_slice_from_headers(Message& message);

// Whether a message in one view can be read over the other protocol too. RabbitMQ closes the
// connection of a consumer for which it cannot convert a value. Such a message is in the view of
// its publisher's protocol already.
bool is_readable_over_amqp10(const Message& amqp091_view);
bool is_readable_over_amqp091(const Message& amqp10_view);

// Whether the view has something that no conversion by RabbitMQ produces, and so is complete.
bool is_published_over_amqp091(const Message& amqp091_view);

// What an AMQP 1.0 consumer would miss if the message had no slice.
enum class SliceValue : std::uint8_t { nothing, encoding, content };
// REQUIRES: the message has an AMQP 1.0 slice.
SliceValue value_of_slice(const Message& message);

// Whether only publishing the message over AMQP 1.0 keeps it intact in RabbitMQ.
bool needs_amqp10(const Message& message);

}  // namespace warren::migration
