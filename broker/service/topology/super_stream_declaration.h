// Builds the catalog command that creates a super stream. Pure: any thread.
#pragma once

#include <span>
#include <string>

#include "broker/catalog/commands/command.h"

namespace warren::service {

// The caller adds the streams' arguments, including x-queue-type. REQUIRES: there are as many keys
// as partitions.
catalog::DeclareSuperStream super_stream_declaration(std::string vhost, std::string name,
                                                     std::span<const std::string> partitions,
                                                     std::span<const std::string> binding_keys);

}  // namespace warren::service
