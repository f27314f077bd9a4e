// Finds a stream in a client's vhost. A queue of another type counts as absent, as in RabbitMQ.
// Call these on the client's reactor; the results live until its next task.
#pragma once

#include <string_view>

#include "broker/catalog/arguments.h"
#include "broker/catalog/names.h"
#include "broker/service/client.h"

namespace warren::stream_protocol {

// Returns null if there is none.
inline const catalog::QueueInfo* lookup_stream(const service::Client& client,
                                               std::string_view name) {
  const auto* queue = client.context().catalog().queue(client.login().vhost(), name);
  return queue != nullptr && catalog::is_stream(queue->arguments) ? queue : nullptr;
}

// Checks the permission first. Errors: 403, 404.
inline Result<const catalog::QueueInfo*> use_stream(service::Client& client, auth::Access access,
                                                    std::string_view name) {
  if (auto allowed = client.login().may(access, auth::Resource::queue, name); !allowed)
    return std::unexpected(allowed.error());
  if (const catalog::QueueInfo* stream = lookup_stream(client, name)) return stream;
  return std::unexpected(catalog::not_found_queue(name, client.login().vhost()));
}

}  // namespace warren::stream_protocol
