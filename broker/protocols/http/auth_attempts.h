// GET /api/auth/attempts/node[/source]: how many logins a node has seen; for monitors.
#pragma once

#include "broker/protocols/http/resources.h"

namespace warren::http {

Handler get_auth_attempts;

}  // namespace warren::http
