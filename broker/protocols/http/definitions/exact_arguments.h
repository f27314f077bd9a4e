// JSON loses the types of AMQP fields, on which headers exchanges and the identity of a binding
// depend. An exported entry can therefore have its encoded table too, in a member that RabbitMQ
// ignores. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <expected>
#include <string>
#include <string_view>

#include "broker/amqp_codec/types.h"

namespace warren::http {

constexpr std::string_view exact_table_member = "warren_table";  // the fields, in base64

enum class IntegerWidths : bool { ignored, kept };

// Sets "arguments" from the encoded `fields`, and adds the exact table if JSON would change it.
void put_arguments(boost::json::object& entry, std::string_view fields, IntegerWidths widths);

// Moves the arguments that agree with the exact table into the result, with their original types.
// Those that somebody has added or edited since the export remain in `arguments`.
std::expected<amqp::FieldTable, std::string> take_exact_arguments(
    boost::json::object& arguments, const boost::json::value& exact_table);

}  // namespace warren::http
