// The value that a typed AMQP header has as a header of a record, which is only bytes. Pure: any
// thread.
#pragma once

#include <string>

#include "broker/amqp_codec/table.h"
#include "broker/records/kafka/record.h"

namespace warren::records::kafka {

// Strings and byte arrays are unchanged, and void is null. Numbers and timestamps become decimal
// text, Booleans `true` or `false`, and tables and arrays JSON. The result may point into `text`.
NullableBytes bytes_of_value(const amqp::FieldValue& value, std::string& text);
// The same for a field from a TableWalk.
NullableBytes bytes_of_field(const amqp::TableWalk::RawField& field, std::string& text);

// REQUIRES: `field` comes from a TableWalk.
amqp::FieldValue value_of_field(const amqp::TableWalk::RawField& field);

}  // namespace warren::records::kafka
