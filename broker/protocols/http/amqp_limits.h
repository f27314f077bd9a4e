// AMQP clients must be able to name whatever an HTTP request declares, and to receive whatever it
// publishes. These checks apply AMQP's limits, with AMQP's error texts. Pure: any thread.
#pragma once

#include <initializer_list>
#include <string_view>

#include "broker/amqp_codec/types.h"
#include "broker/base/result.h"
#include "broker/service/message.h"
#include "broker/service/settings.h"

namespace warren::http {

enum class ArgumentSize : bool { one_frame, any };

// Errors: 502, longer than 255 bytes; 501, not UTF-8.
Result<void> check_names(std::initializer_list<std::string_view> names);
// As check_names(), and 501 or 502 if the arguments are too large or nested too deeply. `call` is
// the AMQP method that errors mention.
Result<void> check_definition(const service::Settings& settings, std::string_view call,
                              std::initializer_list<std::string_view> names,
                              const amqp::FieldTable& arguments,
                              ArgumentSize allowed = ArgumentSize::one_frame);
// Also fills in message.properties. Errors: 501, 502; 406, the body is too large.
Result<void> check_message(const service::Settings& settings, service::Message& message);

}  // namespace warren::http
