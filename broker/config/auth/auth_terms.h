// Translates those authentication settings of advanced.config whose Erlang form differs from that
// of their keys in rabbitmq.conf. Pure: any thread.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/config/rabbitmq/erlang_term.h"

namespace warren::config {

using KeysAndValues = std::vector<std::pair<std::string, std::string>>;

// Returns nothing if the term needs no special treatment.
std::optional<KeysAndValues> translate_auth_term(const std::string& key, const Term& value);

}  // namespace warren::config
