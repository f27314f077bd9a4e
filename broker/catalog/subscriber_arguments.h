// The arguments that a protocol adds to a binding to describe its subscriber. They do not affect
// what the binding matches, and mean nothing in another vhost. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/catalog/mqtt/mqtt_bindings.h"

namespace warren::catalog {

inline bool describes_subscriber(std::string_view argument) {
  return argument == mqtt_member_argument || argument == "x-mqtt-share-name" ||
         argument == "x-mqtt-subscription-opts" || argument == "x-binding-key";
}

}  // namespace warren::catalog
