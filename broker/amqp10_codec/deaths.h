// Converts a dead letter's history between the header x-death and the annotation x-opt-deaths.
// Entries that lack a queue or a reason are left out. Pure: any thread. Source: dead lettering in
// RabbitMQ 4.x.
#pragma once

#include <string>

#include "broker/amqp10_codec/writer.h"
#include "broker/amqp_codec/table.h"

namespace warren::amqp10 {

// Writes the annotation's value. The header has only the time of the first death in each queue, so
// last-time repeats first-time.
void write_deaths(Writer& writer, const amqp::TableWalk::RawField& header);
// Appends the header as an encoded 0-9-1 field.
void append_deaths(std::string& fields, Value annotation);

}  // namespace warren::amqp10
