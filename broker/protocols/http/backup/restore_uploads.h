// Drops the parts of a large message whose restore was interrupted. They would otherwise keep their
// log entries until this node restarts. The server's reactor.
#pragma once

#include "broker/protocols/http/context.h"
#include "broker/queue/client_command.h"

namespace warren::http {

// Call it for each request that adds to the upload. REQUIRES: the node serves clients.
void drop_upload_when_idle(Context& context, GroupId group, queue::UploadId upload);

}  // namespace warren::http
