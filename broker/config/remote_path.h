// Recognizes addresses of other machines where a local path is expected. The system would take
// "s3://bucket" for a folder named "s3:", and a command would report success. Any thread.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace warren::config {

// Returns the error for a URL, for "[USER@]HOST:PATH" and for a Windows share; otherwise nullopt.
std::optional<std::string> remote_path_error(std::string_view path);

}  // namespace warren::config
