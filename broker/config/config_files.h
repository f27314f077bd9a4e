// The files that settings are read from: warren.conf, and *.conf in the folder conf.d beside it, in
// the order of their names. As RabbitMQ has it, so that packages, tools and people each have a file
// of their own; a later one overrides. Any thread.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace warren::config {

struct ConfigFile {
  std::string path;  // as errors name it
  std::string text;
};

// An error names the file that cannot be read.
std::expected<ConfigFile, std::string> read_config_file(const std::string& path);
// With conf.d. No conf.d is no error.
std::expected<std::vector<ConfigFile>, std::string> read_config_files(const std::string& path);

// The files in `folder` that a shell's `pattern` names, by name, without folders and hidden files.
// An absolute pattern needs no folder. An error names a folder that cannot be read.
std::expected<std::vector<std::string>, std::string> files_like(const std::string& folder,
                                                                const std::string& pattern);
std::string folder_of(const std::string& path);

// What any editor saved, as UTF-8 without a byte order mark and with "\n" between its lines.
std::string plain_text(std::string_view saved);

}  // namespace warren::config
