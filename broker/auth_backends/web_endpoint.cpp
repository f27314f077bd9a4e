#include "broker/auth_backends/web_endpoint.h"

#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <boost/url/url.hpp>

#include "broker/auth/http_basic.h"
#include "broker/auth_backends/backend_tls.h"
#include "broker/auth_backends/host_lookup.h"
#include "broker/config/values.h"

namespace warren::auth_backends {

namespace {

namespace urls = boost::urls;

constexpr std::size_t max_document_bytes = 256u << 20;

std::string encode_form(const FormFields& fields) {
  std::string form;
  for (const auto& [name, value] : fields)
    form +=
        fmt::format("{}{}={}", form.empty() ? "" : "&", urls::encode(name, urls::unreserved_chars),
                    urls::encode(value, urls::unreserved_chars));
  return form;
}

bool is_redirect(unsigned status) {
  return status == 301 || status == 302 || status == 303 || status == 307 || status == 308;
}

// Empty if the response has no valid Location.
std::string redirect_target(const std::string& base, const http_client::Response& response) {
  const std::optional<std::string_view> location = response.header("location");
  if (!location) return {};
  const auto from = urls::parse_uri(base);
  const auto reference = urls::parse_uri_reference(*location);
  urls::url target;
  if (!from || !reference || !urls::resolve(*from, *reference, target)) return {};
  target.remove_userinfo();
  return {target.data(), target.size()};
}

}  // namespace

std::string url_below(std::string_view base, std::string_view path) {
  if (base.ends_with('/')) base.remove_suffix(1);
  if (path.starts_with('/')) path.remove_prefix(1);
  return fmt::format("{}/{}", base, path);
}

Result<WebEndpoint> WebEndpoint::parse(std::string_view text, const config::BackendTls& tls) {
  const auto url = urls::parse_uri(text);
  const bool is_https = url && url->scheme_id() == urls::scheme::https;
  if (!url || (!is_https && url->scheme_id() != urls::scheme::http) ||
      url->encoded_host().empty() || (url->has_port() && url->port_number() == 0))
    return refusal("expected a URL such as https://host/path");
  const std::string authority(url->encoded_host_and_port());
  const std::string path = url->encoded_path().empty() ? "/" : std::string(url->encoded_path());
  WebEndpoint endpoint;
  endpoint.host_ = url->host_address();
  endpoint.port_ = url->has_port() ? url->port_number() : is_https ? 443 : 80;
  endpoint.origin_ = fmt::format("{}://{}", is_https ? "https" : "http",
                                 config::lower(std::string(url->encoded_host())));
  if (endpoint.port_ != (is_https ? 443 : 80))
    endpoint.origin_ += fmt::format(":{}", endpoint.port_);
  endpoint.is_https_ = is_https;
  endpoint.tls_ = tls;
  endpoint.name_ = fmt::format("{}://{}{}", is_https ? "https" : "http", authority, path);
  http_client::Request& request = endpoint.request_;
  request.url = endpoint.origin_ + path;
  if (url->has_query()) request.url += "?" + std::string(url->encoded_query());
  request.headers = {{"Host", authority}, {"Connection", "close"}};
  request.max_response_bytes = max_document_bytes;
  if (url->has_userinfo())
    request.headers.emplace_back("Authorization",
                                 auth::format_basic({url->user(), url->password()}));
  return endpoint;
}

bool WebEndpoint::is_protected() const {
  return is_https_ || host_ == "localhost" || host_ == "127.0.0.1" || host_ == "::1";
}

WebEndpoint WebEndpoint::with_query(const FormFields& fields) const {
  WebEndpoint endpoint = *this;
  std::string& url = endpoint.request_.url;
  if (!fields.empty()) url += (url.contains('?') ? "&" : "?") + encode_form(fields);
  return endpoint;
}

Result<std::string> WebEndpoint::get(const FormFields& fields, Deadline deadline) const {
  Result<WebDocument> document = with_query(fields).fetch(Redirects::within_origin, deadline);
  if (!document) return std::unexpected(document.error());
  return std::move(document->body);
}

Result<std::string> WebEndpoint::post(const FormFields& fields, Deadline deadline) const {
  WebEndpoint endpoint = *this;
  endpoint.request_.method = "POST";
  endpoint.request_.headers.emplace_back("Content-Type", "application/x-www-form-urlencoded");
  endpoint.form_ = encode_form(fields);
  Result<WebDocument> document = endpoint.fetch(Redirects::within_origin, deadline);
  if (!document) return std::unexpected(document.error());
  return std::move(document->body);
}

Result<WebDocument> WebEndpoint::download(const FormFields& fields, Deadline deadline) const {
  return with_query(fields).fetch(Redirects::to_any_origin, deadline);
}

Result<WebDocument> WebEndpoint::fetch(Redirects redirects, Deadline deadline) const {
  WebDocument document;
  Result<WebEndpoint> current = *this;
  for (int followed = 0; followed <= max_redirects; ++followed) {
    document.origins.push_back(current->origin_);
    Result<http_client::Response> response = current->send(deadline);
    if (!response) return std::unexpected(response.error());
    if (!is_redirect(response->status)) {
      document.body = std::move(response->body);
      return document;
    }
    current = current->redirected(*response, redirects);
    if (!current) return std::unexpected(current.error());
  }
  return refusal("{} redirects more than {} times", name_, max_redirects);
}

// Each request has a connection of its own, so changed certificates apply at once, and no login
// waits on a connection that a firewall has dropped. Unlike libcurl, look_up_host() bounds the
// threads that a hanging name server can hold.
Result<http_client::Response> WebEndpoint::send(Deadline deadline) const {
  if (Deadline::clock::now() >= deadline) return outage("{} has not answered in time", name_);
  const Result<HostAddresses> addresses = look_up_host(host_, port_, deadline);
  if (!addresses) return outage("{}: {}", name_, addresses.error().text);
  http_client::Request request = request_;
  request.body = form_;
  request.addresses = numeric_hosts_of(*addresses);
  request.timeout = request.connect_timeout = time_until(deadline);
  http_client::Outcome response =
      http_client::Client({.tls = client_options_of(tls_)}).send(request);
  if (!response) return outage("{}: {}", name_, response.error().text);
  const unsigned status = response->status;
  if (status >= 500 || status == 408 || status == 429)
    return outage("{} failed with status {}", name_, status);
  if (status != 200 && status != 201 && !is_redirect(status))
    return refusal("{} answered with status {}", name_, status);
  return *std::move(response);
}

Result<WebEndpoint> WebEndpoint::redirected(const http_client::Response& response,
                                            Redirects redirects) const {
  config::BackendTls anonymous = tls_;
  anonymous.certfile = anonymous.keyfile = anonymous.password = anonymous.server_name = "";
  Result<WebEndpoint> next = parse(redirect_target(request_.url, response), anonymous);
  if (!next)
    return refusal("{} answered with status {}, but without an HTTP URL in Location", name_,
                   response.status);
  if (next->origin_ == origin_) {
    std::string url = std::move(next->request_.url);
    next->tls_ = tls_;
    next->request_ = request_;
    next->request_.url = std::move(url);
    if (response.status == 303)
      next->request_.method = "GET";  // RFC 9110 §15.4.4
    else
      next->form_ = form_;
    return next;
  }
  if ((is_https_ && !next->is_https_) || (is_protected() && !next->is_protected()))
    return refusal("{} redirects to {}, which is not followed, because it does not use HTTPS",
                   name_, next->origin_);
  if (redirects == Redirects::within_origin)
    return refusal(
        "{} redirects to {}, which is not followed, because the request has credentials: configure "
        "the final URL",
        name_, next->origin_);
  return next;
}

}  // namespace warren::auth_backends
