#include "broker/amqp_client/uri.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/url/encode.hpp>
#include <boost/url/parse.hpp>
#include <boost/url/pct_string_view.hpp>
#include <boost/url/rfc/unreserved_chars.hpp>
#include <charconv>
#include <ranges>
#include <utility>
#include <vector>

namespace warren::amqp_client {

namespace {

// Decodes the valid escapes, and keeps any other %.
std::string unescaped(std::string_view text) {
  std::string result;
  while (!text.empty()) {
    const std::string_view next = text.substr(0, text.front() == '%' ? 3 : 1);
    const auto valid = boost::urls::make_pct_string_view(next);
    result += valid ? valid->decode() : "%";
    text.remove_prefix(valid ? next.size() : 1);
  }
  return result;
}

// Boost.URL accepts "amqp://u:se@cret@h" and "amqp://u:se/cret@h", and takes a part of the password
// as the host or the path.
bool is_misread(const boost::urls::url_view& url, std::string_view text) {
  text.remove_prefix(text.find("//") + 2);
  const std::string path(url.encoded_path());
  return std::ranges::count(text.substr(0, text.find_first_of("/?")), '@') > 1 ||
         (!path.empty() && !path.starts_with('/'));
}

// Whether an @ after the host may be the end of a password, or a query with one lacks its ?.
bool may_have_password_in_address(std::string_view text) {
  text.remove_prefix(text.find("//") + 2);
  const std::size_t at = text.rfind('@');
  return (at != text.npos && text.find_first_of("/?") < at && text.find(':') < at) ||
         text.substr(0, text.find('?')).contains("password=");
}

std::vector<std::pair<std::string, std::string>> parameters_of(std::string_view query) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const auto part : std::views::split(query, '&')) {
    const std::string_view parameter(part.begin(), part.end());
    const std::size_t equals = parameter.find('=');
    parameters.emplace_back(
        parameter.substr(0, equals),
        unescaped(equals == parameter.npos ? "" : parameter.substr(equals + 1)));
  }
  return parameters;
}

std::expected<Uri, std::string> with_tls(Uri uri, std::string_view query) {
  tls::ClientOptions& options = uri.tls.emplace();
  for (const auto& [name, value] : parameters_of(query)) {
    if (name == "verify" && value != "verify_peer" && value != "verify_none")
      return std::unexpected("verify must be verify_peer or verify_none");
    if (name == "verify") options.verify_peer = value == "verify_peer";
    if (name == "cacertfile") options.cacertfile = value;
    if (name == "certfile") options.certfile = value;
    if (name == "keyfile") options.keyfile = value;
    if (name == "password") options.password = value;
    if (name == "auth_mechanism")
      uri.logs_in_by_certificate |= value == "external" || value == "EXTERNAL";
    if (name != "server_name_indication") continue;
    options.verify_host_name = value != "disable";
    options.server_name = options.verify_host_name ? value : "";
  }
  return uri;
}

}  // namespace

std::string Uri::redacted() const {
  return fmt::format("{}://{}{}{}", scheme(), host.contains(':') ? "[" + host + "]" : host,
                     port == 0 ? "" : fmt::format(":{}", port), vhost ? "/" + escaped(*vhost) : "");
}

std::string Uri::connection_error(std::string_view reason) const {
  if (!may_show_password) return fmt::format("{}: {}", redacted(), reason);
  return "cannot connect. The details are hidden, because they could show the URI's password. In "
         "its password, vhost and parameters, write @ as %40, / as %2F and ? as %3F, and begin its "
         "query with ?";
}

std::expected<Uri, std::string> parse_uri(std::string_view text, std::string_view scheme) {
  const bool has_tls = text.starts_with(fmt::format("{}s://", scheme));
  const auto url = boost::urls::parse_uri(text);
  if (!url || (!has_tls && std::string_view(url->scheme()) != scheme) || !url->has_authority() ||
      url->has_fragment() || is_misread(*url, text))
    return std::unexpected(fmt::format(
        "not of the form {}://user:password@host:port (write @ as %40, / as %2F)", scheme));
  const std::string_view port = url->port();
  if (!port.empty() && (url->port_number() == 0 || port != fmt::to_string(url->port_number())))
    return std::unexpected("the port is not between 1 and 65535");
  Uri uri{url->host_address(), url->port_number(), {url->user(), url->password()}, std::nullopt};
  uri.may_show_password = may_have_password_in_address(text);
  const std::string path = url->path();
  if (path.size() > 256) return std::unexpected("the vhost is longer than 255 bytes");
  if (path.size() > 1) uri.vhost = path.substr(1);
  for (const auto& [name, value] : parameters_of(std::string(url->encoded_query()))) {
    if (name == "hostname") uri.hostname = value;
    if (name == "sasl") uri.sasl = value;
  }
  if (has_tls) return with_tls(std::move(uri), std::string(url->encoded_query()));
  return uri;
}

std::expected<Uri, std::string> parse_lenient_uri(std::string_view text, Uri defaults) {
  const bool may_have_password = text.contains('@') || text.contains("password=");
  const auto invalid =
      std::unexpected(fmt::format("{} is not amqp://user:password@host:port/vhost",
                                  may_have_password ? "the URI" : fmt::format("'{}'", text)));
  const bool has_tls = text.starts_with("amqps://");
  if (!has_tls && !text.starts_with("amqp://")) return invalid;
  text.remove_prefix(text.find("//") + 2);
  Uri uri = std::move(defaults);
  if (has_tls) uri.port = default_tls_port;
  const std::size_t question = has_tls ? text.find('?') : text.npos;
  const std::string_view query = question == text.npos ? "" : text.substr(question + 1);
  text = text.substr(0, question);
  if (const std::size_t slash = text.find('/'); slash != text.npos) {
    if (slash + 1 < text.size()) uri.vhost = unescaped(text.substr(slash + 1));
    text = text.substr(0, slash);
  }
  if (const std::size_t at = text.rfind('@'); at != text.npos) {
    const std::string_view account = text.substr(0, at);
    const std::size_t colon = account.find(':');
    uri.account.user = unescaped(account.substr(0, colon));
    if (colon != account.npos) uri.account.password = unescaped(account.substr(colon + 1));
    text = text.substr(at + 1);
  }
  if (const std::size_t colon = text.rfind(':'); colon != text.npos && !text.ends_with(']')) {
    const std::string_view port = text.substr(colon + 1);
    const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), uri.port);
    if (error != std::errc{} || end != port.data() + port.size()) return invalid;
    text = text.substr(0, colon);
  }
  if (text.starts_with('[') && text.ends_with(']')) text = text.substr(1, text.size() - 2);
  if (!text.empty()) uri.host = text;
  if (has_tls) return with_tls(std::move(uri), query);
  return uri;
}

std::string with_escaped_password(std::string_view text) {
  const std::size_t scheme_end = text.find("://");
  if (scheme_end == text.npos) return std::string(text);
  const std::size_t colon = text.find(':', scheme_end + 3), at = text.rfind('@');
  if (colon == text.npos || at == text.npos || at < colon) return std::string(text);
  // "admin:12/34@host" is a valid URI with the host "admin". Read the first part as a user name
  // unless it looks like a host name.
  const std::string_view user = text.substr(scheme_end + 3, colon - scheme_end - 3);
  const bool may_be_host = user == "localhost" || user.find_first_of("./[") != user.npos;
  const auto url = boost::urls::parse_uri(text);
  if (url && !url->has_fragment() && !is_misread(*url, text) &&
      (url->has_userinfo() || may_be_host))
    return std::string(text);
  std::string result(text.substr(0, colon + 1));
  for (std::size_t index = colon + 1; index < at; ++index)
    result += text[index] == '%' ? "%" : escaped(text.substr(index, 1));
  return result.append(text.substr(at));
}

std::string escaped(std::string_view name) {
  return boost::urls::encode(name, boost::urls::unreserved_chars);
}

}  // namespace warren::amqp_client
