// Recognizes files that are not definitions, so that importing one is no silent success. Pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace warren::http {

// Checks the text before it is parsed.
std::expected<void, std::string> check_not_blank(std::string_view text);

// Refuses an object that has content, but no section. `{}` and an export without entries pass.
// REQUIRES: `text` is a valid JSON object.
std::expected<void, std::string> check_has_sections(std::string_view text);

}  // namespace warren::http
