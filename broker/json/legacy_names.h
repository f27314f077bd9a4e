// New names for stored objects whose names cannot be declared again. An import and a restore share
// them. A shortened name ends with a hash of the whole, so that names stay distinct. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

namespace warren::json_util {

// Releases up to 0.4 accepted super streams with longer names than 255 bytes, or with line ends.
// Returns any other name unchanged.
std::string declarable_name(std::string_view name);

// Replaces each byte that is not UTF-8 with U+FFFD and its two hex digits, so that different names
// stay different.
std::string exported_text(std::string text);

// An export replaces each byte that is not UTF-8 with several, so a vhost's name can get too long.
std::string declarable_vhost(std::string_view name);

// Applies declarable_name() to a row of that section of a definitions file, and removes arguments
// whose names are too long. Returns a warning if it has changed a queue or an exchange.
std::string make_declarable(std::string_view section, boost::json::object& row);

}  // namespace warren::json_util
