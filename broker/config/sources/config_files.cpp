#include "broker/config/sources/config_files.h"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "broker/config/values.h"

namespace warren::config {

namespace {

namespace fs = std::filesystem;

// A parsed file takes many times its size. RabbitMQ's fully commented example has about 40 kB.
constexpr std::size_t max_file_bytes = 4u << 20;
constexpr std::ptrdiff_t max_file_lines = 100'000;

// Windows' Notepad and PowerShell save "Unicode" as UTF-16. `saved` starts with a byte order mark.
std::string from_utf16(std::string_view saved) {
  const std::size_t high = saved.starts_with('\xfe') ? 0 : 1;
  const auto unit = [&](std::size_t at) {
    return char32_t{static_cast<unsigned char>(saved[at + high])} << 8 |
           static_cast<unsigned char>(saved[at + 1 - high]);
  };
  std::string text;
  for (std::size_t at = 2; at + 1 < saved.size(); at += 2) {
    char32_t point = unit(at);
    if (point >> 10 == 0xd800 >> 10 && at + 3 < saved.size()) {
      at += 2;
      point = 0x10000 + ((point & 0x3ff) << 10 | (unit(at) & 0x3ff));
    }
    append_utf8(text, point);
  }
  return text;
}

}  // namespace

std::expected<ConfigFile, std::string> read_config_file(const std::string& path) {
  // A container engine creates a directory if the file that it should mount is missing.
  if (std::error_code error; fs::is_directory(path, error))
    return std::unexpected(fmt::format("{}: cannot be read: it is a folder, not a file", path));
  errno = 0;
  std::ifstream file(path);
  if (!file)
    return std::unexpected(fmt::format("{}: cannot be read: {}", path, std::strerror(errno)));
  // The size of a pipe or a device is not known before it is read.
  std::string text;
  for (char chunk[4096]; file && text.size() <= max_file_bytes;)
    text.append(chunk, static_cast<std::size_t>(file.read(chunk, sizeof chunk).gcount()));
  if (file.bad())
    return std::unexpected(fmt::format("{}: cannot be read: {}", path, std::strerror(errno)));
  const auto lines = std::max(std::ranges::count(text, '\n'), std::ranges::count(text, '\r'));
  if (text.size() > max_file_bytes || lines > max_file_lines)
    return std::unexpected(
        fmt::format("{}: a configuration file may have at most {} MiB and {} lines: check that "
                    "this is the right file",
                    path, max_file_bytes >> 20, max_file_lines));
  return ConfigFile{path, std::move(text)};
}

std::expected<std::vector<ConfigFile>, std::string> read_config_files(const std::string& path) {
  auto paths = files_like(directory_of(path), "conf.d/*.conf");
  if (!paths) return std::unexpected(paths.error());
  paths->insert(paths->begin(), path);
  std::vector<ConfigFile> files;
  for (const std::string& each : *paths) {
    auto file = read_config_file(each);
    if (!file) return std::unexpected(file.error());
    files.push_back(*std::move(file));
  }
  return files;
}

std::expected<std::vector<std::string>, std::string> files_like(const std::string& directory,
                                                                const std::string& pattern) {
  const fs::path whole = fs::path(directory) / pattern;
  const fs::path parent = whole.has_parent_path() ? whole.parent_path() : ".";
  std::vector<std::string> paths;
  std::error_code error;
  if (!fs::is_directory(parent, error)) return paths;
  for (fs::directory_iterator entry(parent, error); !error && entry != fs::directory_iterator();
       entry.increment(error)) {
    // Skip hidden files: editors create them, sometimes as dangling symbolic links.
    std::error_code dangling;
    if (fnmatch(whole.filename().c_str(), entry->path().filename().c_str(), FNM_PERIOD) == 0 &&
        !entry->is_directory(dangling))
      paths.push_back(entry->path().string());
  }
  if (error)
    return std::unexpected(fmt::format("{}: cannot be read: {}", parent.string(), error.message()));
  std::ranges::sort(paths);
  return paths;
}

std::string directory_of(const std::string& path) {
  return fs::path(path).parent_path().string();
}

std::string plain_text(std::string_view saved) {
  if (saved.starts_with("\xff\xfe") || saved.starts_with("\xfe\xff"))
    return plain_text(from_utf16(saved));
  std::string text;
  while (!saved.empty()) {
    // Concatenated files can have a byte order mark in the middle too.
    if (saved.starts_with("\xef\xbb\xbf") && (text.empty() || text.ends_with('\n'))) {
      saved.remove_prefix(3);
      continue;
    }
    if (saved.starts_with("\r\n")) saved.remove_prefix(1);
    text += saved.front() == '\r' ? '\n' : saved.front();
    saved.remove_prefix(1);
  }
  // DOS ends a text with Ctrl-Z.
  text.erase(text.find_last_not_of(std::string_view("\x1a\0", 2)) + 1);
  return text;
}

}  // namespace warren::config
