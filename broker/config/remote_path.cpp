#include "broker/config/remote_path.h"

#include <filesystem>
#include <regex>
#include <system_error>

namespace warren::config {

namespace {

// As in scp and rsync, a colon before the first slash follows a host. The exception is a time of
// day, as in "definitions-2027-01-05T03:00:00.json".
bool begins_with_host(std::string_view path) {
  const std::string name(path.substr(0, path.find('/')));
  const std::size_t colon = name.find(':');
  if (colon == std::string::npos) return false;
  if (colon < 2 || name.find('@') < colon) return true;
  const std::size_t from = colon == 2 ? 0 : colon - 3;
  return !std::regex_match(name.substr(from, colon + 4 - from),
                           std::regex("[-_T ]?[0-2][0-9]:[0-5][0-9][^0-9]?"));
}

// A script may produce "//var/backups" from a prefix "/".
bool is_network_share(std::string_view path) {
  if (path.starts_with("\\\\")) return true;
  std::error_code error;
  return path.starts_with("//") &&
         !std::filesystem::exists(path.substr(0, path.find('/', 2)), error);
}

}  // namespace

// The text does not repeat the path, which may contain a password.
std::optional<std::string> remote_path_error(std::string_view path) {
  if (!path.contains("://") && !begins_with_host(path) && !is_network_share(path))
    return std::nullopt;
  return "must be a path on this machine, not a remote address. Mount the remote storage, or use a "
         "local path and copy the files. Begin a local name that contains ':' with './'";
}

}  // namespace warren::config
