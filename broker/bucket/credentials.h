// The credentials for S3, from the settings or from a file in the format of AWS's shared
// credentials. No error contains them. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/config/s3_settings.h"

namespace warren::bucket {

struct Credentials {
  std::string access_key_id, secret_access_key;
  std::string session_token;  // may be empty
  bool operator==(const Credentials&) const = default;
};

// Reads the file each time, which costs little beside a request and sees every kind of change.
Result<Credentials> read_credentials(const config::S3Settings& settings);

// Servers quote credentials in their errors.
std::string without_credentials(std::string text, const Credentials& credentials);

}  // namespace warren::bucket
