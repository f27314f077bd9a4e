// WebEndpoint: an HTTP or HTTPS URL of an authentication server. Requests block, so make them on a
// WorkerPool. Errors name the URL without its password and its query. Immutable: any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/auth_backends/worker_pool.h"
#include "broker/config/auth/auth_settings.h"
#include "broker/http_client/http_client.h"

namespace warren::auth_backends {

using FormFields = std::vector<std::pair<std::string, std::string>>;

// Joins the two with exactly one slash.
std::string url_below(std::string_view base, std::string_view path);

struct WebDocument {
  std::string body;
  std::vector<std::string> origins;  // of the URL and of its redirects
};

class WebEndpoint {
 public:
  static constexpr int max_redirects = 5;

  static Result<WebEndpoint> parse(std::string_view url, const config::BackendTls& tls);

  // Whether it uses HTTPS, or is on this machine.
  bool is_protected() const;
  // "https://host", with the port unless that is the scheme's default.
  const std::string& origin() const { return origin_; }

  // These return the body. Their fields may be secret, so they follow redirects only within the
  // origin. Errors: 541 without an answer, and for the statuses 408, 429 and 5xx; 403 for any other
  // status but 200 and 201.
  Result<std::string> get(const FormFields& fields, Deadline deadline) const;
  Result<std::string> post(const FormFields& fields, Deadline deadline) const;
  // Like get(), but it also follows redirects to other origins, unless they are less protected.
  // Those get neither the URL's password nor the client's certificate.
  Result<WebDocument> download(const FormFields& fields, Deadline deadline) const;

 private:
  enum class Redirects : std::uint8_t { within_origin, to_any_origin };

  WebEndpoint() = default;
  WebEndpoint with_query(const FormFields& fields) const;
  Result<WebDocument> fetch(Redirects redirects, Deadline deadline) const;
  Result<http_client::Response> send(Deadline deadline) const;
  Result<WebEndpoint> redirected(const http_client::Response& response, Redirects redirects) const;

  std::string host_, origin_, name_;
  std::uint16_t port_ = 0;
  bool is_https_ = false;
  config::BackendTls tls_;
  http_client::Request request_;
  std::string form_;  // the body of a POST
};

}  // namespace warren::auth_backends
