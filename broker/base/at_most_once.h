// Tells a restore which messages a protocol delivers at most once. It is defined with the native
// format that has such messages. Pure.
#pragma once

#include <string_view>

namespace warren {

// True if the consumer of that queue discards a redelivery of the message with this native slice.
bool is_at_most_once(std::string_view queue_name, std::string_view native);

}  // namespace warren
