#include "broker/config/sources/conf_syntax.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/secrets.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr int deepest = 8;                    // nesting limit of includes and substitutions
constexpr std::size_t longest_value = 65536;  // after substitution

// Also trims no-break spaces, which appear in text pasted from a web page.
std::string_view trim_pasted(std::string_view text) {
  constexpr std::string_view no_break = "\xc2\xa0";
  for (text = trim(text); text.starts_with(no_break);)
    text = trim(text.substr(no_break.size()));
  while (text.ends_with(no_break))
    text = trim(text.substr(0, text.size() - no_break.size()));
  return text;
}

std::size_t comment_behind_blank(std::string_view text) {
  return std::min({text.find(" #"), text.find("\t#"), text.find("\xc2\xa0#")});
}

class LineReader {
 public:
  LineReader(Origin origin, Report& report) : origin_(origin), report_(report) {}

  void read(const ConfigFile& file, int depth) {
    const std::string text = plain_text(file.text);
    if (text.contains('\0'))
      return report_.problems.push_back(
          file.path +
          ": contains zero bytes, so it may be UTF-16 without a byte order mark: save it as UTF-8");
    int number = 0;
    for (const std::string_view whole : split(text, '\n')) {
      const std::string place = fmt::format("{}:{}: ", file.path, ++number);
      const std::string_view line = trim_pasted(whole);
      if (continue_block(line) || line.empty() || line.starts_with('#')) continue;
      const std::string_view code = line.substr(0, line.find('#'));
      if (line.contains('=') && (code.contains('=') || !is_include(line)))
        take_setting(line, place);
      else if (is_include(line))
        include(directory_of(file.path), std::string(trim(code.substr(7))), place, depth);
      else  // The line is not quoted, because it may be part of a password or a key.
        report_.problems.push_back(place + "the line is not 'key = value'");
    }
    if (std::exchange(in_block_, false))
      report_.problems.push_back(entries.back().place + "the value's ''' is never closed");
  }

  Entries entries;

 private:
  // A value between two ''' has several lines. Returns false if `line` is not part of one.
  bool continue_block(std::string_view line) {
    if (!in_block_) return false;
    in_block_ = !line.ends_with("'''");
    std::string& value = entries.back().value;
    value.append("\n").append(in_block_ ? line : line.substr(0, line.size() - 3));
    if (!in_block_) value = std::string(trim(value));
    return true;
  }

  static bool is_include(std::string_view line) {
    const std::string start = lower(line.substr(0, 8));
    return start == "include " || start == "include\t";
  }

  void take_setting(std::string_view line, const std::string& place) {
    const std::size_t equals = line.find('=');
    // In "default_pass: YWJj=", what seems to be the key contains the password.
    const std::string_view key = trim_pasted(line.substr(0, equals));
    if (const std::size_t end = key.find_first_of(" \t:");
        end != key.npos && is_secret_name(key.substr(0, end)))
      return report_.problems.push_back(place + "the line is not 'key = value'");
    Entry entry{std::string(key), {}, place, origin_};
    const std::string_view text = trim_pasted(line.substr(equals + 1));
    if (text.starts_with("'''")) {
      in_block_ = entry.quoted = true;
      entries.push_back(std::move(entry));
      continue_block(text.substr(3));
      return;
    }
    const std::size_t closing = text.starts_with('\'') ? text.find('\'', 1) : text.npos;
    entry.quoted = closing != text.npos;
    entry.value = entry.quoted ? text.substr(1, closing - 1) : without_comment(text, entry);
    const std::string_view behind = entry.quoted ? trim_pasted(text.substr(closing + 1)) : "";
    if (!behind.empty() && !behind.starts_with('#'))
      report_.problems.push_back(
          fmt::format("{}{}: text follows the closing quote: write a value that contains a quote "
                      "without surrounding quotes",
                      place, entry.key));
    else if (entry.value.empty() && !entry.quoted && origin_ == Origin::rabbitmq_file)
      report_.problems.push_back(
          fmt::format("{}{}: the value is missing: put a value that begins with # in single quotes",
                      place, entry.key));
    else
      entries.push_back(std::move(entry));
  }

  std::string_view without_comment(std::string_view text, const Entry& entry) {
    text = trim_pasted(text.substr(0, comment_behind_blank(text)));
    if (origin_ != Origin::rabbitmq_file || !text.contains('#')) return text;
    if (!text.starts_with('#'))
      report_.notices.push_back(
          fmt::format("{}{}: the value ends before its #, as in RabbitMQ: put it in single quotes "
                      "to keep the rest",
                      entry.place, entry.key));
    return text.substr(0, text.find('#'));
  }

  void include(const std::string& directory, const std::string& pattern, const std::string& place,
               int depth) {
    if (too_deep_) return;
    too_deep_ = depth == deepest;
    auto paths = files_like(directory, pattern);
    if (too_deep_) paths = std::unexpected("the files include each other in a loop");
    if (paths && paths->empty() && !pattern.contains('*'))
      paths = std::unexpected("there is no such file");
    if (!paths)
      return report_.problems.push_back(
          fmt::format("{}include {}: {}", place, pattern, paths.error()));
    for (const std::string& path : *paths) {
      if (const auto file = read_config_file(path))
        read(*file, depth + 1);
      else
        report_.problems.push_back(place + file.error());
    }
  }

  const Origin origin_;
  Report& report_;
  bool too_deep_ = false, in_block_ = false;
};

bool is_name(std::string_view text) {
  return !text.empty() && lower(text).find_first_not_of(
                              "abcdefghijklmnopqrstuvwxyz0123456789_.-") == std::string::npos;
}

// A generated password may contain "$(…)" by chance.
bool may_quote(const Entry& entry) {
  return !is_secret_name(entry.key) ||
         (entry.value.starts_with("$(") && entry.value.ends_with(')'));
}

struct Substitution {
  const Entries& entries;
  const Environment& environment;

  Parsed<std::string> value_of(const std::string& name, int depth) const {
    const auto key = std::find_if(entries.rbegin(), entries.rend(),
                                  [&](const Entry& entry) { return entry.key == name; });
    const auto variable = environment.find(name);
    // A self-reference such as "heartbeat = $(heartbeat)" can only mean the environment variable.
    if (key != entries.rend() &&
        !(key->value.contains("$(" + name) && variable != environment.end()))
      return in(key->value, depth + 1);
    if (variable != environment.end()) return variable->second;
    return std::unexpected(
        fmt::format("$({}) is neither an environment variable nor a key: set it", name));
  }

  Parsed<std::string> in(std::string_view text, int depth) const {
    if (depth == deepest) return std::unexpected("the value's $(…) refers to itself");
    std::string out;
    for (std::size_t open = text.find("$("); open != text.npos; open = text.find("$(")) {
      const std::size_t close = text.find(')', open);
      if (close == text.npos) break;
      const std::string name(trim(text.substr(open + 2, close - open - 2)));
      const Parsed<std::string> value =
          is_name(name) ? value_of(name, depth) : std::string(text.substr(open, close + 1 - open));
      if (!value) return value;
      out.append(text.substr(0, open)).append(*value);
      if (out.size() > longest_value)
        return std::unexpected("the value is too long after expanding $(…)");
      text.remove_prefix(close + 1);
    }
    return out.append(text);
  }
};

}  // namespace

Entries read_lines(const ConfigFile& file, Origin origin, Report& report) {
  LineReader reader(origin, report);
  reader.read(file, 0);
  return std::move(reader.entries);
}

void substitute(Entries& entries, const Environment& environment, Report& report,
                bool (*is_needed)(const Entry&)) {
  const Substitution substitution{entries, environment};
  Entries done;
  for (Entry entry : entries) {
    if (entry.origin == Origin::warren_file || entry.origin == Origin::rabbitmq_file) {
      const auto value = substitution.in(entry.value, 0);
      if (value) entry.value = *value;
      // For compatibility, a quoted value in Warren's files is kept as is if substitution fails.
      if (!value && !(entry.quoted && entry.origin == Origin::warren_file)) {
        if (is_needed != nullptr && !is_needed(entry)) continue;
        report.problems.push_back(
            fmt::format("{}{}: {}", entry.place, entry.key,
                        may_quote(entry) ? value.error()
                                         : "a $(…) within the secret cannot be expanded: set its "
                                           "variable, or put the secret in a file"));
        continue;
      }
    }
    done.push_back(std::move(entry));
  }
  entries = std::move(done);
}

}  // namespace warren::config
