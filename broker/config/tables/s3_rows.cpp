// How a node reaches the buckets of archives.
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

Rows s3_rows() {
  const auto into = [](std::string S3Settings::* field) -> Assign {
    return [field](S& s, Text, Text value) {
      s.s3.*field = value;
      return std::string();
    };
  };
  return {
      {"s3.endpoint", Unit::text, into(&S3Settings::endpoint),
       "The http or https URL of the S3 server that holds the archive, without the bucket's name. "
       "The default is AWS_ENDPOINT_URL_S3, then AWS_ENDPOINT_URL, then AWS's server for the "
       "region"},
      {"s3.region", Unit::text, into(&S3Settings::region),
       "The bucket's region. The default is AWS_REGION, then AWS_DEFAULT_REGION, then us-east-1"},
      {"s3.credentials_file", Unit::text, into(&S3Settings::credentials_file),
       "A file in the format of AWS's shared credentials. Changes apply without a restart. "
       "AWS_PROFILE selects the profile. If no keys are set either, the default is "
       "AWS_SHARED_CREDENTIALS_FILE"},
      {"s3.access_key_id", Unit::text, into(&S3Settings::access_key_id),
       "The access key, as an alternative to s3.credentials_file. If neither is set, "
       "AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN apply"},
      {"s3.secret_access_key", Unit::text, into(&S3Settings::secret_access_key),
       "The secret that belongs to s3.access_key_id"},
      {"s3.cacertfile", Unit::text, into(&S3Settings::cacertfile),
       "A PEM file with the certificate authorities that verify the S3 server. The default is "
       "AWS_CA_BUNDLE, then those of the system"},
  };
}

}  // namespace warren::config::tables
