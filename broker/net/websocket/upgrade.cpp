#include "broker/net/websocket/upgrade.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <boost/asio/ip/address.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/rfc7230.hpp>
#include <boost/beast/http/string_body.hpp>
#include <utility>

#include "broker/config/values.h"

namespace warren::net::websocket {

namespace {

namespace http = boost::beast::http;
using Request = http::request<http::string_body>;

constexpr std::size_t key_bytes = 24;  // 16 bytes in base64

std::unexpected<Refused> refusal(std::string_view status, const std::string& reason,
                                 std::string_view fields = "") {
  return std::unexpected(
      Refused{fmt::format("HTTP/1.1 {}\r\n{}Connection: close\r\nContent-Type: text/plain\r\n"
                          "Content-Length: {}\r\n\r\n{}\n",
                          status, fields, reason.size() + 1, reason),
              reason});
}

bool has_token(const Request& request, http::field name, const std::string& token) {
  for (auto [field, end] = request.equal_range(name); field != end; ++field)
    if (http::token_list(field->value()).exists(token)) return true;
  return false;
}

std::expected<void, Refused> check_request(const Request& request, const Options& options) {
  const std::string target(request.target());
  if (target.substr(0, target.find('?')) != options.path)
    return refusal("404 Not Found", "the request is not for the WebSocket path (ws_path)");
  if (request.method() != http::verb::get || request.version() < 11 ||
      !has_token(request, http::field::connection, "upgrade") ||
      !has_token(request, http::field::upgrade, "websocket") ||
      !has_token(request, http::field::sec_websocket_version, "13"))
    return refusal("426 Upgrade Required", "this port accepts only WebSocket version 13",
                   "Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n");
  if (request[http::field::sec_websocket_key].size() != key_bytes)
    return refusal("400 Bad Request", "Sec-WebSocket-Key is missing or malformed");
  return {};
}

std::string accept_value(const Request& request) {
  const std::string text =
      std::string(request[http::field::sec_websocket_key]) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
  std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
  EVP_Digest(text.data(), text.size(), digest.data(), nullptr, EVP_sha1(), nullptr);
  std::array<unsigned char, 2 * digest.size()> encoded{};
  const int size = EVP_EncodeBlock(encoded.data(), digest.data(), SHA_DIGEST_LENGTH);
  return {encoded.begin(), encoded.begin() + size};
}

// Takes an origin or the value of Host.
std::string host_name_of(std::string_view text) {
  if (const std::size_t scheme = text.find("://"); scheme != text.npos)
    text.remove_prefix(scheme + 3);
  return config::lower(text.starts_with('[') ? text.substr(1, text.find(']') - 1)
                                             : text.substr(0, text.find(':')));
}

// Any web page can make a browser connect. It must not gain the browser's place on this machine,
// or the credentials that the browser sends by itself. A page's host name can be made to resolve to
// this machine, so matching Host does not make it local.
void restrict_to_origin(const std::string& origin, const std::string& host, ConnectionInfo& info) {
  const std::string page_host = host_name_of(origin);
  boost::system::error_code is_name;
  if (page_host != "localhost" && !boost::asio::ip::make_address(page_host, is_name).is_loopback())
    info.loopback = false;
  if (page_host == host_name_of(host)) return;
  info.http_authorization.clear();
  if (!info.tls) return;
  tls::SessionInfo anonymous = *info.tls;
  anonymous.peer.reset();
  info.tls = std::make_shared<const tls::SessionInfo>(std::move(anonymous));
}

std::expected<void, Refused> apply_origin(const Request& request, const Options& options,
                                          ConnectionInfo& info) {
  const std::string origin = config::lower(std::string(request[http::field::origin]));
  if (origin.empty() || std::ranges::count(options.allowed_origins, origin, config::lower) != 0)
    return {};
  if (!options.allowed_origins.empty())
    return refusal("403 Forbidden", "the origin of the web page is not in allow_origins");
  restrict_to_origin(origin, std::string(request[http::field::host]), info);
  return {};
}

// Returns the response's header line, or nothing if no subprotocol is common to both sides.
std::string subprotocol_field(const Request& request, const Options& options) {
  for (const std::string& name : options.subprotocols)
    if (has_token(request, http::field::sec_websocket_protocol, name))
      return "Sec-WebSocket-Protocol: " + name + "\r\n";
  return {};
}

}  // namespace

std::expected<Accepted, Refused> answer_upgrade(std::string_view request, const Options& options,
                                                ConnectionInfo transport) {
  if (request.size() > max_request_bytes)
    return refusal("431 Request Header Fields Too Large",
                   fmt::format("the request is larger than {} bytes", max_request_bytes));
  http::request_parser<http::string_body> parser;
  parser.header_limit(max_request_bytes);
  boost::system::error_code error;
  const std::size_t used = parser.put(boost::asio::buffer(request.data(), request.size()), error);
  if (error) return refusal("400 Bad Request", "the HTTP request is malformed: " + error.message());
  const Request& head = parser.get();
  if (const auto valid = check_request(head, options); !valid)
    return std::unexpected(valid.error());
  if (used < request.size() || !parser.is_done())
    return refusal("400 Bad Request", "the client must wait for the answer before it sends data");
  const std::string subprotocol = subprotocol_field(head, options);
  if (subprotocol.empty() && options.requires_subprotocol)
    return refusal("400 Bad Request", "the client must offer the WebSocket subprotocol " +
                                          options.subprotocols.front());
  transport.websocket = true;
  transport.websocket_messages = options.messages;
  if (options.uses_http_authorization)
    transport.http_authorization = std::string(head[http::field::authorization]);
  if (const auto allowed = apply_origin(head, options, transport); !allowed)
    return std::unexpected(allowed.error());
  return Accepted{fmt::format("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                              "Connection: Upgrade\r\nSec-WebSocket-Accept: {}\r\n{}\r\n",
                              accept_value(head), subprotocol),
                  std::move(transport)};
}

}  // namespace warren::net::websocket
