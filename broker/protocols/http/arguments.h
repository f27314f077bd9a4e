// AMQP argument tables as JSON. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/catalog/command.h"
#include "broker/inspect/listings.h"

namespace warren::http {

// As listings have them.
inspect::Arguments rows_of(const amqp::FieldTable& arguments);
inspect::Arguments rows_of(const catalog::Arguments& arguments);
// The catalog's words for a table or an array are no JSON, so these come from `octets`.
inspect::Arguments rows_of(const catalog::Arguments& arguments, std::string_view octets);

// {"x-max-length": 10, …}; a duplicate's first value counts.
boost::json::object arguments_json(const inspect::Arguments& arguments);
boost::json::object definition_json(const catalog::Arguments& definition);  // of a policy

// And back, of the type that a client would give it.
catalog::Argument argument_of(std::string_view name, const boost::json::value& value);

// For names that may be none.
boost::json::value name_or_null(const std::string& name);
// The default exchange is "amq.default" in paths.
std::string exchange_named(const std::string& segment);
// Text as a part of a path; letters, digits and these stay as they are.
std::string escaped(std::string_view text, std::string_view plain = "-_.~");

// A binding's key in paths: "~" for no routing key and no arguments, the escaped key, or
// "key~hash" with arguments.
std::string properties_key(const inspect::Binding& binding);
// Is that its key?
bool has_key(const inspect::Binding& binding, std::string_view key);

}  // namespace warren::http
