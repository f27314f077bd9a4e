// Decides whether an S3 request has failed, whether repeating it may help, and what the operator
// should do. Source: "Error responses" in Amazon S3's API reference. Pure: any thread.
#pragma once

#include <optional>

#include "broker/bucket/credentials.h"
#include "broker/http_client/http_client.h"

namespace warren::bucket {

struct S3Failure {
  Error error;
  bool is_transient = false;
};

// S3 can report an error with the status 200, so the body is examined unless it `is_object`.
std::optional<S3Failure> s3_failure_of(const http_client::Outcome& outcome, bool is_object,
                                       const Credentials& credentials);

}  // namespace warren::bucket
