#include "broker/bucket/open_bucket.h"

#include <algorithm>
#include <boost/url.hpp>
#include <cctype>

#include "broker/bucket/folder_bucket.h"
#include "broker/bucket/s3_bucket.h"
#include "broker/config/settings.h"

namespace warren::bucket {

namespace {

using Opened = Result<std::shared_ptr<Bucket>>;

// Leaves room for names within S3's limit of 1,024 bytes for a key.
constexpr std::size_t max_url_bytes = 700;

// A refused URL may contain a secret anywhere, so no error repeats any part of it.
std::unexpected<Error> invalid_url(const std::string& reason) {
  return fail(ReplyCode::precondition_failed, "the archive's URL " + reason);
}

std::unexpected<Error> invalid_url_path() {
  return invalid_url("has '.', '..', '//' or a control character in its path: write a plain path");
}

Opened open_folder(const std::string& url, std::string_view rest, const std::string& data_dir) {
  if (rest.starts_with("///")) rest.remove_prefix(2);
  if (!rest.starts_with('/') || rest.starts_with("//"))
    return invalid_url("needs the absolute path of a folder, and no host: write file:/mnt/archive");
  const auto encoded = boost::urls::make_pct_string_view(rest);
  if (!encoded) return invalid_url("has a '%' without two hexadecimal digits: write it as %25");
  const std::string path = encoded->decode();
  if (!is_plain_path(std::string_view(path).substr(1))) return invalid_url_path();
  return std::make_shared<PooledBucket>(
      url, std::make_shared<FolderBucket>(path, anchor_prefix, data_dir));
}

Opened open_s3(const std::string& url, std::string_view rest, const config::S3Settings& s3) {
  if (rest.contains('@'))
    return invalid_url("must not contain credentials: set s3.credentials_file on each node");
  const std::string bucket(rest.substr(0, rest.find('/')));
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) || c == '-' || c == '.' || c == '_';
  };
  if (bucket.empty() || !std::isalnum(static_cast<unsigned char>(bucket.front())) ||
      !std::ranges::all_of(bucket, is_allowed))
    return invalid_url("needs a bucket's name after s3://: the server belongs in s3.endpoint");
  if (!is_plain_path(rest)) return invalid_url_path();
  if (std::string problem = config::s3_settings_problem(s3); !problem.empty())
    return fail(ReplyCode::precondition_failed, std::move(problem));
  if (s3.access_key_id.empty() && s3.credentials_file.empty())
    return fail(ReplyCode::access_refused,
                "this node has no credentials for S3: set s3.credentials_file, or s3.access_key_id "
                "and s3.secret_access_key, and restart it");
  const std::string prefix = (std::string(rest) + "/").substr(bucket.size() + 1);
  return std::make_shared<PooledBucket>(url, std::make_shared<S3Bucket>(s3, bucket, prefix));
}

}  // namespace

OpenBucket bucket_opener(const config::Settings& settings) {
  return [s3 = settings.s3, data_dir = settings.data_dir](const std::string& url) -> Opened {
    constexpr std::string_view file_scheme = "file:", s3_scheme = "s3://";
    if (url.size() > max_url_bytes) return invalid_url("has more than 700 bytes: shorten it");
    if (url.find_first_of("?#") != url.npos)
      return invalid_url("must not contain '?' or '#': options belong in the s3.* settings");
    const std::string_view text =
        std::string_view(url).substr(0, url.size() - (url.ends_with('/') ? 1 : 0));
    if (text.starts_with(file_scheme))
      return open_folder(url, text.substr(file_scheme.size()), data_dir);
    if (text.starts_with(s3_scheme)) return open_s3(url, text.substr(s3_scheme.size()), s3);
    return invalid_url("must have the form s3://BUCKET/PREFIX or file:/FOLDER");
  };
}

}  // namespace warren::bucket
