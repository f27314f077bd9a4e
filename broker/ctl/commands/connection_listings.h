// The listings of connections: of all protocols, and of each one.
#pragma once

#include "broker/ctl/commands/listings.h"

namespace warren::ctl {

Listing list_connections();
Listing list_amqp10_connections();
Listing list_mqtt_connections();
Listing list_web_mqtt_connections();
Listing list_stomp_connections();

}  // namespace warren::ctl
