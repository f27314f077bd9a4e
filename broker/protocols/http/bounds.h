// What a request defines or publishes, AMQP clients must be able to name and to receive. These
// checks hold JSON to their bounds, and refuse in the same words. Pure: any thread.
#pragma once

#include <initializer_list>
#include <string_view>
#include "broker/amqp_codec/types.h"
#include "broker/base/result.h"
#include "broker/service/message.h"
#include "broker/service/settings.h"

namespace warren::http {

// Errors: 502, above 255 octets; 501, no UTF-8.
Result<void> check_names(std::initializer_list<std::string_view> names);
// The same, and 501 or 502 for arguments that are too large or too deep. `call` names it in errors.
Result<void> check_definition(const service::Settings& settings, std::string_view call,
                              std::initializer_list<std::string_view> names,
                              const amqp::FieldTable& arguments);
// Fills in its `properties`. Errors: 501, 502; 406, the body is too large.
Result<void> check_message(const service::Settings& settings, service::Message& message);

}  // namespace warren::http
