// The names that health checks accept for the protocol of a listener. Pure: any thread.
#pragma once

#include <string>
#include <string_view>

namespace warren::config {

// Maps RabbitMQ's aliases, in any case, to the name in listings. Other names are only lowercased.
std::string canonical_listener_name(std::string_view name);

}  // namespace warren::config
