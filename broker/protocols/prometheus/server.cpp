#include "broker/protocols/prometheus/server.h"

#include <fmt/format.h>

#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/read.hpp>
#include <memory>
#include <optional>
#include <utility>

#include "broker/protocols/http/places.h"
#include "broker/protocols/prometheus/families.h"
#include "broker/runtime/descriptor_plan.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spare_port.h"
#include "broker/runtime/spawn.h"

namespace warren::prometheus {

namespace {

namespace asio = boost::asio;
namespace web = boost::beast::http;
using asio::awaitable;
using asio::ip::tcp;
using Clock = std::chrono::steady_clock;

constexpr auto as_result = asio::as_tuple(asio::use_awaitable);
constexpr std::size_t most_connections = runtime::DescriptorPlan::rest / 2;
constexpr std::uint32_t max_header = 16384;
constexpr std::size_t piece_octets = 256u << 10;  // about a millisecond of writing text
constexpr Milliseconds accept_pause{250};
constexpr Milliseconds seat_pause{10};

// Readings take memory for each queue. Whoever holds some holds a seat, until its last copy goes.
class Seats {
 public:
  using Seat = std::shared_ptr<const void>;
  Seat take() const { return token_.use_count() <= most ? token_ : nullptr; }  // null: all taken

 private:
  static constexpr long most = 2;  // Prometheus servers come in pairs
  const Seat token_ = std::make_shared<char>();
};

struct Listener {
  runtime::Reactor& reactor;
  const ServerOptions options;
  const Source source;
  tcp::acceptor acceptor{reactor.io()};
  http::Places places{most_connections};
  // Apart, so that slow readers of long pages do not keep the short one from anybody.
  Seats for_sums{}, for_objects{};
};

struct Sheet {
  Sheet(Seats::Seat taken, const Scrape& scrape, Readings read)
      : seat(std::move(taken)), readings(std::move(read)), page(scrape) {
    add_families(page, readings);
  }

  const Seats::Seat seat;
  const Readings readings;
  Page page;
};

class Connection {
 public:
  Connection(std::shared_ptr<Listener> listener, tcp::socket socket)
      : listener_(std::move(listener)), stream_(std::move(socket)) {}

  awaitable<void> serve(http::Places::Number place);
  void close() { stream_.close(); }

 private:
  // False, of these three: the client is gone, or too slow.
  awaitable<bool> answer(web::request<web::empty_body> request);
  awaitable<bool> send_page(std::unique_ptr<Sheet> sheet, bool chunked);
  awaitable<bool> send(std::array<std::string_view, 3> parts);
  awaitable<std::unique_ptr<Sheet>> read(Scrape scrape);  // null: not in time
  std::string head(std::string_view status, std::string_view fields) const;

  const std::shared_ptr<Listener> listener_;
  boost::beast::tcp_stream stream_;
  bool keep_alive_ = true;
};

awaitable<void> Connection::serve(http::Places::Number place) {
  boost::beast::flat_buffer buffer;
  while (keep_alive_) {
    web::request_parser<web::empty_body> parser;
    parser.header_limit(max_header);
    stream_.expires_after(listener_->options.idle_time);
    const auto [error, size] = co_await web::async_read_header(stream_, buffer, parser, as_result);
    if (error) break;
    listener_->places.asked(place);
    // A body is not read, and before HTTP/1.1 a page ends with its connection.
    keep_alive_ = parser.keep_alive() && parser.is_done() && parser.get().version() >= 11;
    if (!co_await answer(parser.release())) break;
    listener_->places.answered(place);
  }
  close();
}

awaitable<bool> Connection::answer(web::request<web::empty_body> request) {
  const ServerOptions& options = listener_->options;
  const bool head_only = request.method() == web::verb::head;
  const auto refusal = [&](std::string_view status, std::string_view text) {
    return head(status, fmt::format("Allow: GET, HEAD\r\nContent-Length: {}\r\n", text.size()))
        .append(head_only ? "" : text);
  };
  const auto target = request.target();
  const auto scrape = parse_scrape({target.data(), target.size()}, options.path, options.view);
  std::string reply;
  if (!scrape) {
    reply = refusal("404 Not Found",
                    fmt::format("The metrics are at {}, and below it at per-object and detailed.\n",
                                options.path));
  } else if (head_only) {
    reply = head("204 No Content", "");
  } else if (request.method() != web::verb::get) {
    reply = refusal("405 Method Not Allowed", "The metrics are read with GET.\n");
  } else if (auto sheet = co_await read(*scrape)) {
    co_return co_await send_page(std::move(sheet), request.version() >= 11);
  } else {
    reply = refusal("503 Service Unavailable",
                    "Other scrapes or a reactor of this node took too long: try again.\n");
  }
  co_return co_await send({reply, "", ""});
}

awaitable<std::unique_ptr<Sheet>> Connection::read(Scrape scrape) {
  struct Awaited {
    asio::steady_timer timer;
    std::optional<Readings> readings{};
  };
  const auto awaited = std::make_shared<Awaited>(asio::steady_timer(listener_->reactor.io()));
  const auto deadline = Clock::now() + listener_->options.patience;
  const Seats& seats = scrape.lists_objects() ? listener_->for_objects : listener_->for_sums;
  Seats::Seat seat;
  while (!(seat = seats.take())) {
    if (Clock::now() >= deadline) co_return nullptr;
    awaited->timer.expires_after(seat_pause);
    co_await awaited->timer.async_wait(as_result);
  }
  awaited->timer.expires_at(deadline);
  // Readings that come too late keep their seat until they do.
  listener_->source(scrape, [seat, weak = std::weak_ptr(awaited)](Readings readings) {
    const auto waiting = weak.lock();
    if (!waiting) return;
    waiting->readings = std::move(readings);
    waiting->timer.cancel();
  });
  if (!awaited->readings) co_await awaited->timer.async_wait(as_result);
  if (!awaited->readings) co_return nullptr;
  co_return std::make_unique<Sheet>(std::move(seat), scrape, *std::move(awaited->readings));
}

awaitable<bool> Connection::send_page(std::unique_ptr<Sheet> sheet, bool chunked) {
  const auto deadline = Clock::now() + listener_->options.page_time;
  std::string before = head("200 OK", chunked ? "Transfer-Encoding: chunked\r\n" : "");
  std::string piece;
  while (sheet) {
    if (!sheet->page.write(piece, piece_octets)) sheet.reset();
    std::string_view after;
    if (chunked) {
      before += fmt::format("{:x}\r\n", piece.size());
      after = sheet || piece.empty() ? "\r\n" : "\r\n0\r\n\r\n";
    }
    if (Clock::now() >= deadline || !co_await send({before, piece, after})) co_return false;
    before.clear();
    piece.clear();
  }
  co_return true;
}

awaitable<bool> Connection::send(std::array<std::string_view, 3> parts) {
  const std::array buffers{asio::buffer(parts[0]), asio::buffer(parts[1]), asio::buffer(parts[2])};
  stream_.expires_after(listener_->options.patience);
  const auto [error, size] = co_await asio::async_write(stream_, buffers, as_result);
  co_return !error;
}

std::string Connection::head(std::string_view status, std::string_view fields) const {
  return fmt::format("HTTP/1.1 {}\r\nContent-Type: text/plain; version=0.0.4\r\n{}{}\r\n", status,
                     keep_alive_ ? "" : "Connection: close\r\n", fields);
}

awaitable<void> accept(std::shared_ptr<Listener> listener) {
  for (;;) {
    auto [error, socket] = co_await listener->acceptor.async_accept(as_result);
    if (!listener->acceptor.is_open()) co_return;
    if (error) {
      // Without a free descriptor the next try would fail at once, and keep the reactor busy.
      asio::steady_timer pause(listener->reactor.io(), accept_pause);
      co_await pause.async_wait(as_result);
      continue;
    }
    socket.set_option(tcp::no_delay(true), error);
    const auto connection = std::make_shared<Connection>(listener, std::move(socket));
    const auto place = listener->places.take([weak = std::weak_ptr(connection)] {
      if (const auto idle = weak.lock()) idle->close();
    });
    if (!place) continue;
    runtime::spawn(listener->reactor, "metrics connection", connection->serve(*place),
                   [listener, connection, place] { listener->places.leave(*place); });
  }
}

}  // namespace

Result<std::uint16_t> listen(runtime::Reactor& reactor, ServerOptions options, Source source) {
  const auto listener = std::make_shared<Listener>(reactor, std::move(options), std::move(source));
  const std::string& host = listener->options.host;
  const std::string port = std::to_string(listener->options.port);
  tcp::acceptor& acceptor = listener->acceptor;
  boost::system::error_code error;
  const auto found = tcp::resolver(reactor.io()).resolve(host, port, error);
  if (!error) acceptor.open(found.begin()->endpoint().protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(*found.begin(), error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (error)
    return fail(ReplyCode::internal_error,
                fmt::format("cannot listen on {}:{}: {}", host, port, error.message()));
  const std::uint16_t taken = acceptor.local_endpoint(error).port();
  if (listener->options.spare)
    runtime::offer_spare_port(reactor, taken, [listener, taken] {
      runtime::log_warning(
          "metrics for Prometheus: another node needs port {}; this node goes on without them (set "
          "prometheus.tcp.port)",
          taken);
      boost::system::error_code ignored;
      listener->acceptor.close(ignored);
    });
  runtime::spawn(reactor, "metrics listener", accept(listener));
  return taken;
}

}  // namespace warren::prometheus
