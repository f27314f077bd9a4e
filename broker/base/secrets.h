// Recognizes secrets by the names of their settings and inside URIs, and keeps them out of output.
// Pure: any thread.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace warren {

// Shown in place of a secret.
inline constexpr std::string_view hidden_secret = "********";

// True if the last word of a setting, option or JSON member says that its value is secret:
// "ssl_options.password", "--erlang-cookie", but not "cluster.secret_file".
bool is_secret_name(std::string_view name);

// Hides the password and the secret query parameters of each URI in the text. Malformed URIs are
// the ones that errors quote, so a password extends to the last @ of the text, and a secret
// parameter to its end.
std::string without_uri_secrets(std::string_view text);

// Overwrites the secrets in main()'s arguments, which every user of the machine can read in the
// process list. Call it once the arguments have been copied.
void hide_secret_arguments(std::span<char* const> arguments);

}  // namespace warren
