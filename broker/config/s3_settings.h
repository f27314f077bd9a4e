// S3Settings: how this node reaches the buckets of archives. An empty value is not set. Pure: any
// thread.
#pragma once

#include <map>
#include <string>

namespace warren::config {

struct S3Settings {
  std::string endpoint;  // empty: AWS's, for the region
  std::string region;    // empty: us-east-1
  std::string cacertfile;
  // At most one source of credentials is set: the file or the keys.
  std::string credentials_file, profile;
  std::string access_key_id, secret_access_key, session_token;
};

// Returns what is wrong, without any value, or an empty string.
std::string s3_settings_problem(const S3Settings& s3);

// Takes what is not set from the AWS_* variables. They may be meant for another program, so they
// are checked only when a bucket is opened.
void fill_in_from_aws_variables(S3Settings& s3,
                                const std::map<std::string, std::string>& environment);

// The caller hides the keys.
void show_s3_settings(const S3Settings& s3, std::map<std::string, std::string>& shown);

}  // namespace warren::config
