// A move works as a user of its own: the import may change any other's password, and only an
// impersonator may publish another user's user_id.
#pragma once

#include <optional>
#include <string>

#include "broker/shovel/survey.h"

namespace warren::shovel {

// Makes one at the destination, and `api` logs in as it from then on. Deletes the users of earlier
// runs that read the same queues, which ends those runs too. Without a `vhost` all move. Blocks.
Outcome<> become_own_user(Api& api, const Survey& source, const Survey& destination,
                          const std::optional<std::string>& vhost);

}  // namespace warren::shovel
