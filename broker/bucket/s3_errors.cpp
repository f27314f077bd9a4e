#include "broker/bucket/s3_errors.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <pugixml.hpp>

#include "broker/config/values.h"

namespace warren::bucket {

namespace {

constexpr std::size_t max_quoted_bytes = 300;

struct ServerError {
  unsigned status;
  std::string code, message, region;
};

S3Failure advice(ReplyCode code, std::string text, bool is_transient = false) {
  return {{code, std::move(text)}, is_transient};
}

// Other servers have codes of their own. Garage has few, so its messages are examined too.
S3Failure advice_for(const ServerError& error) {
  using enum ReplyCode;
  const unsigned status = error.status;
  const auto is = [&](std::initializer_list<std::string_view> codes) {
    return std::ranges::find(codes, error.code) != codes.end();
  };
  const std::string words = config::lower(error.code + " " + error.message);
  if (is({"NoSuchKey"})) return advice(not_found, "the object does not exist");
  if (is({"NoSuchBucket"}))
    return advice(precondition_failed, "create the bucket, or correct the URL or s3.endpoint");
  if (is({"SlowDown", "RequestLimitExceeded"}) || status == 429)
    return advice(resource_error, "the server throttles requests: raise its limits", true);
  if (status == 507 || words.contains("quota") || words.contains("storagefull"))
    return advice(resource_error, "add space or quota, or shorten the archive's --keep");
  if (is({"RequestTimeTooSkewed"}) || words.contains("date is too old"))
    return advice(access_refused, "synchronize the clocks of this node and the server");
  if (is({"ExpiredToken", "TokenRefreshRequired", "InvalidToken"}))
    return advice(access_refused,
                  "renew the session token: s3.credentials_file can change without a restart");
  if (status / 100 == 3 ||
      is({"AuthorizationHeaderMalformed", "IllegalLocationConstraintException"}))
    return advice(precondition_failed,
                  error.region.empty()
                      ? "check s3.region and s3.endpoint"
                      : fmt::format("set s3.region = {}, and check s3.endpoint", error.region),
                  status == 307);
  if (is({"InvalidAccessKeyId", "SignatureDoesNotMatch"}))
    return advice(access_refused, "correct this node's access key and its secret");
  if (is({"InvalidObjectState"}))
    return advice(
        precondition_failed,
        "restore the object from cold storage, and exempt the archive from lifecycle rules");
  if (status == 401 || status == 403 || is({"AccessDenied"}))
    return advice(access_refused,
                  "check this node's credentials, which need s3:ListBucket, s3:GetObject, "
                  "s3:PutObject and s3:DeleteObject");
  if (status == 413 || is({"EntityTooLarge"}))
    return advice(content_too_large, "raise the size limit of the server or of its proxy");
  const bool is_transient =
      (status >= 500 && status != 501) || status == 408 || status / 100 == 2 ||
      is({"RequestTimeout", "OperationAborted", "IncompleteBody", "BadDigest", "InvalidDigest"});
  return advice(resource_error,
                is_transient ? "check the server's health, its free space and the network"
                             : "check that s3.endpoint is the S3 API of the server",
                is_transient);
}

S3Failure transport_failure(const http_client::Failure& failure) {
  using Kind = http_client::Failure::Kind;
  const char* check = "s3.endpoint, the server and the network";
  if (failure.kind == Kind::tls) check = "s3.endpoint and s3.cacertfile";
  if (failure.kind == Kind::invalid) check = "the s3.* settings";
  if (failure.kind == Kind::too_large) check = "that only Warren writes below this URL";
  // A handshake also fails if the server restarts.
  const bool is_transient = failure.kind != Kind::invalid && failure.kind != Kind::too_large &&
                            failure.kind != Kind::cancelled;
  return advice(ReplyCode::resource_error, fmt::format("{}: check {}", failure.text, check),
                is_transient);
}

// A deletion succeeds as a whole, and has an element for each key that has failed.
pugi::xml_node find_error(const pugi::xml_document& document) {
  for (const pugi::xml_node error : document.child("DeleteResult").children("Error"))
    if (std::string_view(error.child_value("Code")) != "NoSuchKey") return error;
  return document.child("Error");
}

}  // namespace

std::optional<S3Failure> s3_failure_of(const http_client::Outcome& outcome, bool is_object,
                                       const Credentials& credentials) {
  if (!outcome) return transport_failure(outcome.error());
  const unsigned status = outcome->status;
  if (status == 200 && is_object) return std::nullopt;
  pugi::xml_document document;
  document.load_buffer(outcome->body.data(), outcome->body.size());
  const pugi::xml_node node = find_error(document);
  if (status == 200 && !node) return std::nullopt;
  const std::string_view region =
      outcome->header("x-amz-bucket-region").value_or(node.child_value("Region"));
  const ServerError error{status, node.child_value("Code"), node.child_value("Message"),
                          std::string(region.substr(0, max_quoted_bytes))};
  S3Failure failure = advice_for(error);
  std::string quoted = node ? fmt::format(" {} ({})", error.code, error.message) : "";
  if (status == 200 && node.child("Key"))
    quoted = fmt::format(" for {}:{}", node.child_value("Key"), quoted);
  failure.error.text = fmt::format(
      "HTTP {}{}: {}", status, without_credentials(quoted, credentials).substr(0, max_quoted_bytes),
      failure.error.text);
  return failure;
}

}  // namespace warren::bucket
