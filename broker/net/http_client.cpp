#include "broker/net/http_client.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/read.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/beast/http/write.hpp>
#include <cstddef>

#include "broker/tls/blocking_client.h"

namespace warren::net {

namespace {

namespace asio = boost::asio;
namespace web = boost::beast::http;
using boost::system::error_code;
using Addresses = tls::BlockingClient::Addresses;

// A listing of a million queues fits, and so does a page of a stream with the largest message.
constexpr std::uint64_t max_response_bytes = 576u << 20;
// A proxy may add long cookies and policies. Beast cannot store a longer header.
constexpr std::uint32_t max_response_head_bytes = 64u << 10;

std::expected<Addresses, HttpError> resolve_host(const std::string& host, std::uint16_t port) {
  asio::io_context io;
  error_code error;
  Addresses addresses;
  for (const auto& found : asio::ip::tcp::resolver(io).resolve(host, std::to_string(port), error))
    addresses.emplace_back(found.endpoint());
  if (error) return std::unexpected(HttpError{HttpError::Stage::resolve, false, error.message()});
  return addresses;
}

web::request<web::string_body> request_message(const HttpRequest& request) {
  web::request<web::string_body> message{web::string_to_verb(request.method), request.target, 11,
                                         request.body};
  for (const auto& [name, value] : request.headers)
    message.insert(name, value);
  message.set(web::field::connection, "close");
  message.prepare_payload();
  return message;
}

std::unexpected<HttpError> failed_at(HttpError::Stage stage,
                                     const tls::BlockingClient::Failure& failure) {
  return std::unexpected(HttpError{stage, failure.timed_out, failure.text});
}

HttpResult send_request(const Addresses& addresses, const std::string& host,
                        const HttpRequest& request, std::chrono::milliseconds timeout) {
  tls::BlockingClient client(timeout);
  tls::BlockingClient::Outcome step = client.connect(addresses);
  if (step && request.tls) step = client.handshake(*request.tls, host);
  if (!step) return failed_at(HttpError::Stage::connect, step.error());
  const web::request<web::string_body> message = request_message(request);
  boost::beast::flat_buffer buffer;
  buffer.reserve(64u << 10);  // Beast would otherwise read 512 bytes at a time
  web::response_parser<web::string_body> parser;
  parser.header_limit(max_response_head_bytes);
  parser.body_limit(max_response_bytes);
  step = client.run([&](auto& stream, auto done) { web::async_write(stream, message, done); });
  if (step)
    step =
        client.run([&](auto& stream, auto done) { web::async_read(stream, buffer, parser, done); });
  if (!step) return failed_at(HttpError::Stage::transfer, step.error());
  HttpResponse response{parser.get().result_int(), {}, std::move(parser.get().body())};
  for (const auto& header : parser.get())
    response.headers.emplace_back(std::string(header.name_string()), std::string(header.value()));
  return response;
}

}  // namespace

HttpResult send_over_tcp(const std::string& host, std::uint16_t port, const HttpRequest& request,
                         std::chrono::milliseconds timeout) {
  const auto addresses = resolve_host(host, port);
  if (!addresses) return std::unexpected(addresses.error());
  return send_request(*addresses, host, request, timeout);
}

HttpResult send_over_unix_socket(const std::string& path, const HttpRequest& request,
                                 std::chrono::milliseconds timeout) {
  return send_request({asio::local::stream_protocol::endpoint(path)}, "localhost", request,
                      timeout);
}

bool can_connect(const std::string& host, std::uint16_t port, std::chrono::milliseconds timeout) {
  const auto addresses = resolve_host(host, port);
  return addresses && tls::BlockingClient(timeout).connect(*addresses);
}

}  // namespace warren::net
