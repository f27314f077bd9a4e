// Recognizes the misspelling of a setting that restricts access, in the sources where an unknown
// name is not an error: variables, advanced.config and systemd credentials. Pure: any thread.
#pragma once

#include <string_view>

#include "broker/config/entry.h"
#include "broker/config/sources/unknown_key.h"

namespace warren::config {

inline constexpr std::string_view may_leave_access_open = "ignoring it could leave access open";

// Whether the nearest setting restricts access, and differs only by a slip or an abbreviation.
bool is_near_access_key(const UnknownKey& unknown);
// The same, or the name has a word that only such settings have, or it gives a port an address.
bool resembles_access_key(const UnknownKey& unknown, std::string_view value);

// Adds a problem for each variable that resembles one which restricts access, unless that is set
// too, its value restricts nothing, or one of `settings` refers to it as $(NAME).
void refuse_misspelt_access_variables(const Entries& variables, const Entries& settings,
                                      Report& report);

}  // namespace warren::config
