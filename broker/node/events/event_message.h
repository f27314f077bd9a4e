// Turns an event into a message of amq.rabbitmq.event. Consumers parse the headers of RabbitMQ's
// plugin, so values keep the Erlang notation that they have there. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string_view>

#include "broker/service/audit/system_publisher.h"

namespace warren {

// The member "event" becomes the routing key, and the others become headers. The largest headers
// are omitted if a header frame cannot hold them all.
service::SystemMessage event_message(const boost::json::object& event, std::string_view node,
                                     std::uint64_t wall_ms);

}  // namespace warren
