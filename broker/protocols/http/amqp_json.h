// AMQP's tables and properties as JSON, and out of it, of the types that RabbitMQ's HTTP API gives
// them. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <expected>
#include <string_view>

#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/types.h"
#include "broker/protocols/http/request.h"

namespace warren::http {

// JSON has text only: other octets are shown in base64.
boost::json::value text_json(std::string_view octets);
boost::json::object table_json(const amqp::FieldTable& table);

// An empty array is an empty object: some languages have but one of them. Errors: 400 no object, a
// number that AMQP has not, or a name of over 255 octets.
std::expected<amqp::FieldTable, Response> table_of(const boost::json::value& value);
// The member "arguments", which may be absent.
std::expected<amqp::FieldTable, Response> arguments_of(const boost::json::object& members);

// {"delivery_mode": 2, "headers": {…}, …}; what is no property is passed over. Errors: 400 a value
// of the wrong kind.
std::expected<amqp::BasicProperties, Response> properties_of(const boost::json::value& value);

}  // namespace warren::http
