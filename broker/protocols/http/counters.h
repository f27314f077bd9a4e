// What nodes count beside their listings: /api/auth/attempts/node[/source] and
// /api/warren/message-sizes. And DELETE of the first and of /api/reset[/node], which set counts to
// 0.
#pragma once

#include "broker/protocols/http/resources.h"

namespace warren::http {

Handler get_auth_attempts, get_message_sizes;
DefinitionHandler reset_auth_attempts, reset_statistics;

}  // namespace warren::http
