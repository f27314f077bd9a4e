// Opens a bucket by its URL: s3://bucket/prefix, file:/path or file:///path.
#pragma once

#include "broker/bucket/bucket.h"

namespace warren::config {
struct Settings;
}

namespace warren::bucket {

// Copies the settings that it needs, so `settings` need not outlive the result. Any thread may call
// it.
OpenBucket bucket_opener(const config::Settings& settings);

}  // namespace warren::bucket
