#include "broker/bucket/credentials.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/secrets.h"
#include "broker/config/sources/config_files.h"
#include "broker/config/values.h"

namespace warren::bucket {

namespace {

using config::trim;

// Removes quotes and a trailing comment.
std::string_view ini_value(std::string_view text) {
  text = trim(text);
  if (text.starts_with('"') || text.starts_with('\''))
    if (const std::size_t end = text.find(text.front(), 1); end != text.npos)
      return text.substr(1, end - 1);
  for (const char* comment : {" #", " ;", "\t#", "\t;"})
    text = text.substr(0, text.find(comment));
  return trim(text);
}

Credentials parse_profile(const std::string& text, std::string_view profile) {
  Credentials found;
  std::string_view section = "default";  // also of the lines before any heading
  for (std::string_view line : config::split(text, '\n')) {
    line = trim(line);
    if (line.starts_with('[')) {
      section = trim(line.substr(1, line.find(']') - 1));
      if (section.starts_with("profile ")) section = trim(section.substr(section.find(' ')));
    }
    const std::size_t separator = line.find_first_of("=:");
    if (section != profile || separator == line.npos) continue;
    const std::string key = config::lower(trim(line.substr(0, separator)));
    const std::string_view value = ini_value(line.substr(separator + 1));
    if (key == "aws_access_key_id") found.access_key_id = value;
    if (key == "aws_secret_access_key") found.secret_access_key = value;
    if (key == "aws_session_token") found.session_token = value;
  }
  return found;
}

}  // namespace

Result<Credentials> read_credentials(const config::S3Settings& settings) {
  if (settings.credentials_file.empty())
    return Credentials{settings.access_key_id, settings.secret_access_key, settings.session_token};
  const auto file = config::read_config_file(settings.credentials_file);
  if (!file)
    return fail(ReplyCode::access_refused,
                fmt::format("{}: check s3.credentials_file", file.error()));
  const std::string profile = settings.profile.empty() ? "default" : settings.profile;
  Credentials found = parse_profile(config::plain_text(file->text), profile);
  if (!found.access_key_id.empty() && !found.secret_access_key.empty()) return found;
  return fail(ReplyCode::access_refused,
              fmt::format("{} lacks aws_access_key_id or aws_secret_access_key under [{}]: add "
                          "them, or name another profile in AWS_PROFILE",
                          settings.credentials_file, profile));
}

std::string without_credentials(std::string text, const Credentials& credentials) {
  for (const std::string* secret :
       {&credentials.session_token, &credentials.secret_access_key, &credentials.access_key_id})
    for (std::size_t at = 0; !secret->empty() && (at = text.find(*secret, at)) != text.npos;
         at += hidden_secret.size())
      text.replace(at, secret->size(), hidden_secret);
  return text;
}

}  // namespace warren::bucket
