// S3Bucket: objects below a prefix in a bucket of Amazon S3 or of a compatible server. It uses
// PutObject, GetObject, ListObjectsV2 and DeleteObjects. Any thread.
#pragma once

#include <atomic>
#include <string>

#include "broker/bucket/pooled_bucket.h"
#include "broker/config/s3_settings.h"

namespace warren::bucket {

// The URL to which a slash and a key are appended.
std::string s3_bucket_address(const config::S3Settings& settings, const std::string& bucket);

class S3Bucket : public BlockingBucket {
 public:
  // `prefix` is empty or ends with a slash. The delay doubles with each of five retries.
  // REQUIRES: the settings have no problem.
  S3Bucket(config::S3Settings settings, const std::string& bucket, std::string prefix,
           Milliseconds first_retry_delay = Milliseconds(100));

  Result<void> put(const std::string& name, std::string_view bytes, const Call& call) override;
  Result<std::string> get(const std::string& name, const Call& call) override;
  Result<Page> list(const std::string& prefix, const std::string& after, const Call& call) override;
  Result<void> remove(const std::vector<std::string>& names, const Call& call) override;

 private:
  Result<http_client::Response> send(http_client::Request request, const Call& call) const;
  std::string object_url(const std::string& name) const;
  std::unexpected<Error> unexpected_answer() const;

  const config::S3Settings settings_;
  const std::string address_, prefix_;
  const Milliseconds first_retry_delay_;
  // Without TLS, uploads also carry a slow MD5 until the server shows that it checks the CRC.
  std::atomic<bool> needs_md5_;
};

}  // namespace warren::bucket
