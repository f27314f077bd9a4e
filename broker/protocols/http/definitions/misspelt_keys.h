// Finds a misspelt optional key in an entry of a definitions file, which would otherwise get its
// default without notice. Other unknown keys are allowed, because exports, listings and other
// tools add their own. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

namespace warren::http {

// Why the entry is refused. Empty unless it lacks an optional key of its section, and has an
// unknown one that is a part of that or differs from it by at most two letters, apart from case and
// separators.
std::string misspelt_key_fault(std::string_view section, const boost::json::object& entry);

}  // namespace warren::http
