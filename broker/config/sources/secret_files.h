// Reads secret settings from files: KEY_file, WARREN_KEY_FILE and systemd's credentials. A setting
// is secret if its name says so (base/secrets.h), so a new one needs no code here. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/config/entry.h"
#include "broker/config/values.h"

namespace warren::config {

// The file's text without a byte order mark and trailing newlines. An empty file is an error.
Parsed<std::string> read_value_file(const std::string& path);

// "WARREN_DEFAULT_PASS_FILE" -> "default_pass_file". Empty for any other kind of variable.
std::string secret_file_key_of_variable(std::string_view name);

// An entry for each file in $CREDENTIALS_DIRECTORY that is named after a secret setting.
Entries read_credentials(const Environment& environment, Report& report);

// Replaces each entry "KEY_file = path" by "KEY = the file's text".
void read_secret_files(Entries& entries, Report& report);

}  // namespace warren::config
