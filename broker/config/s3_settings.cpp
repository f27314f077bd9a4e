#include "broker/config/s3_settings.h"

#include <initializer_list>
#include <regex>

#include "broker/base/secrets.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

bool is_empty_or_matches(const std::string& value, const char* pattern) {
  constexpr std::size_t max_bytes = 1024;  // std::regex recurses for each character
  return value.empty() ||
         (value.size() <= max_bytes && std::regex_match(value, std::regex(pattern)));
}

bool is_valid_s3_endpoint(const std::string& endpoint) {
  return is_empty_or_matches(
      endpoint, R"(https?://([-\w.]+|\[[0-9a-fA-F:.]+\])(:\d{1,5})?(/[-\w~][-\w.~]*)*/?)");
}

}  // namespace

std::string s3_settings_problem(const S3Settings& s3) {
  if (!is_valid_s3_endpoint(s3.endpoint))
    return "s3.endpoint (or AWS_ENDPOINT_URL) must be a URL such as https://s3.example.com:9000, "
           "without credentials and without a query";
  if (!is_empty_or_matches(s3.region, R"([-\w]+)"))
    return "s3.region (or AWS_REGION) must be the name of a region, such as eu-central-1";
  if (s3.access_key_id.empty() != s3.secret_access_key.empty())
    return "s3.access_key_id and s3.secret_access_key (or AWS_ACCESS_KEY_ID and "
           "AWS_SECRET_ACCESS_KEY) are needed together: set both or neither";
  if (!s3.access_key_id.empty() && !s3.credentials_file.empty())
    return "s3.credentials_file and s3.access_key_id are both set: remove one of them";
  return {};
}

void fill_in_from_aws_variables(S3Settings& s3,
                                const std::map<std::string, std::string>& environment) {
  const auto fill_in = [&](std::string& value, std::initializer_list<const char*> names) {
    for (const char* name : names)
      if (const auto found = environment.find(name); found != environment.end() && value.empty())
        value = trim(found->second);
  };
  fill_in(s3.endpoint, {"AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"});
  fill_in(s3.region, {"AWS_REGION", "AWS_DEFAULT_REGION"});
  fill_in(s3.cacertfile, {"AWS_CA_BUNDLE"});
  fill_in(s3.profile, {"AWS_PROFILE"});
  const auto has_keys = [&] { return !s3.access_key_id.empty() || !s3.secret_access_key.empty(); };
  if (has_keys() || !s3.credentials_file.empty()) return;
  fill_in(s3.access_key_id, {"AWS_ACCESS_KEY_ID"});
  fill_in(s3.secret_access_key, {"AWS_SECRET_ACCESS_KEY"});
  if (has_keys())
    fill_in(s3.session_token, {"AWS_SESSION_TOKEN"});
  else
    fill_in(s3.credentials_file, {"AWS_SHARED_CREDENTIALS_FILE"});
}

void show_s3_settings(const S3Settings& s3, std::map<std::string, std::string>& shown) {
  // An invalid one may contain credentials in any form.
  shown["s3.endpoint"] =
      is_valid_s3_endpoint(s3.endpoint) ? s3.endpoint : std::string(hidden_secret);
  shown["s3.region"] = s3.region;
  shown["s3.cacertfile"] = s3.cacertfile;
  shown["s3.credentials_file"] = s3.credentials_file;
  shown["s3.access_key_id"] = s3.access_key_id;
  shown["s3.secret_access_key"] = s3.secret_access_key;
}

}  // namespace warren::config
