// A request's body as people and their tools send it. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <expected>
#include <string>
#include <string_view>

namespace warren::http {

// A byte order mark is passed over. The error names line, column and what is wrong there.
std::expected<boost::json::value, std::string> parse_json(std::string_view text);

// The field `file` of a multipart form (RFC 7578). Any other body is returned as it is.
std::string_view uploaded_file(std::string_view body);

}  // namespace warren::http
