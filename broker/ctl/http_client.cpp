#include "broker/ctl/http_client.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/beast/core/basic_stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/json/parse.hpp>
#include <cctype>
#include <optional>
#include <utility>

#include "broker/config/local_socket.h"

namespace warren::ctl {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = beast::http;

constexpr std::uint64_t max_reply = std::uint64_t{256} << 20;  // a listing of a million queues

std::string base64(const std::string& text) {
  constexpr std::string_view digits =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  std::string out;
  for (std::size_t i = 0; i < text.size(); i += 3) {
    const auto octet = [&](std::size_t n) {
      return n < text.size() ? static_cast<unsigned char>(text[n]) : 0u;
    };
    const unsigned word = octet(i) << 16 | octet(i + 1) << 8 | octet(i + 2);
    for (std::size_t n = 0; n < 4; ++n) {
      out += i + n <= text.size() ? digits[word >> (18 - 6 * n) & 63] : '=';
    }
  }
  return out;
}

// The chain of asynchronous steps of one request; each starts the next.
template <typename Protocol>
struct Exchange {
  asio::io_context io;
  beast::basic_stream<Protocol> stream{io};
  beast::flat_buffer buffer;
  http::request<http::string_body> request;
  http::response_parser<http::string_body> parser;
  boost::system::error_code error;
  bool connected = false;

  void run(const auto& endpoints, std::chrono::milliseconds timeout) {
    parser.body_limit(max_reply);
    stream.expires_after(timeout);
    stream.async_connect(endpoints, [this](boost::system::error_code failed, const auto&) {
      connected = !failed;
      if ((error = failed)) return;
      http::async_write(stream, request, [this](boost::system::error_code bad, std::size_t) {
        if ((error = bad)) return;
        http::async_read(stream, buffer, parser,
                         [this](boost::system::error_code end, std::size_t) { error = end; });
      });
    });
    io.run();
  }
};

http::request<http::string_body> request_of(const Call& call) {
  http::request<http::string_body> request{http::string_to_verb(call.method), call.path, 11,
                                           call.body};
  request.set(http::field::content_type, "application/json");
  request.set(http::field::connection, "close");
  request.prepare_payload();
  return request;
}

std::expected<Reply, std::string> reply_of(const auto& exchange, const std::string& place) {
  if (exchange.error == beast::error::timeout)
    return std::unexpected(fmt::format("{}: {}", place, too_late));
  if (exchange.error)
    return std::unexpected(fmt::format("{}: {}", place, exchange.error.message()));
  Reply reply{exchange.parser.get().result_int(), nullptr};
  boost::system::error_code not_json;
  boost::json::value body =
      boost::json::parse(exchange.parser.get().body(), not_json, {}, {.max_depth = 64});
  if (!not_json) reply.body = std::move(body);
  for (const auto& header : exchange.parser.get())
    if (header.name_string() == "Warren-Warning") reply.warnings.emplace_back(header.value());
  return reply;
}

// Nothing: nobody listens there, or not for this user.
std::optional<std::expected<Reply, std::string>> ask_locally(const std::string& data_dir,
                                                             const Call& call,
                                                             std::chrono::milliseconds timeout) {
  const config::LocalSocket place(data_dir);
  if (!place.exists()) return std::nullopt;
  Exchange<asio::local::stream_protocol> exchange;
  exchange.request = request_of(call);
  exchange.request.set(http::field::host, "localhost");
  exchange.run(std::array{asio::local::stream_protocol::endpoint(place.address())}, timeout);
  if (!exchange.connected) return std::nullopt;
  return reply_of(exchange, place.path());
}

}  // namespace

std::string Target::text() const {
  return fmt::format("{}:{}", host, port);
}

std::string escape(const std::string& segment) {
  std::string out;
  for (const unsigned char c : segment) {
    const bool plain = std::isalnum(c) || c == '-' || c == '_' || c == '.' || c == '~';
    out += plain ? std::string(1, static_cast<char>(c)) : fmt::format("%{:02X}", c);
  }
  return out;
}

bool takes_connections(const std::string& host, std::uint16_t port,
                       std::chrono::milliseconds timeout) {
  asio::io_context io;
  boost::system::error_code error;
  const auto endpoints = asio::ip::tcp::resolver(io).resolve(host, fmt::to_string(port), error);
  if (error) return false;
  beast::basic_stream<asio::ip::tcp> stream(io);
  stream.expires_after(timeout);
  stream.async_connect(endpoints, [&](boost::system::error_code how, const auto&) { error = how; });
  io.run();
  return !error;
}

std::expected<Reply, std::string> get(const Target& target, const std::string& path,
                                      std::chrono::milliseconds timeout) {
  return ask(target, {"GET", path, ""}, timeout);
}

std::expected<Reply, std::string> ask(const Target& target, const Call& call,
                                      std::chrono::milliseconds timeout) {
  if (!target.data_dir.empty())
    if (auto reply = ask_locally(target.data_dir, call, timeout)) return *std::move(reply);
  Exchange<asio::ip::tcp> exchange;
  boost::system::error_code bad_name;
  asio::ip::tcp::resolver resolver(exchange.io);
  const auto endpoints = resolver.resolve(target.host, fmt::to_string(target.port), bad_name);
  if (bad_name) return std::unexpected(fmt::format("{}: {}", target.host, bad_name.message()));
  exchange.request = request_of(call);
  exchange.request.set(http::field::host, target.text());
  exchange.request.set(http::field::authorization,
                       "Basic " + base64(target.user + ":" + target.password));
  exchange.run(endpoints, timeout);
  return reply_of(exchange, target.text());
}

}  // namespace warren::ctl
