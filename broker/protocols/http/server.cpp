#include "broker/protocols/http/server.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/generic/stream_protocol.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/basic_stream.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http.hpp>
#include <boost/json/serialize.hpp>
#include <future>
#include <limits>
#include <optional>
#include <set>
#include <utility>

#include "broker/auth/http_basic.h"
#include "broker/base/utf8.h"
#include "broker/config/local_socket.h"
#include "broker/protocols/http/aside.h"
#include "broker/protocols/http/places.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/router.h"
#include "broker/runtime/descriptor_plan.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/log.h"
#include "broker/runtime/spawn.h"

namespace warren::http {

namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace web = beast::http;
using asio::ip::tcp;
using Local = asio::local::stream_protocol;
using Stream = beast::basic_stream<asio::generic::stream_protocol>;

constexpr auto as_result = asio::as_tuple(asio::use_awaitable);
constexpr std::uint32_t max_header = 16384;
constexpr std::size_t max_header_value = 500;
constexpr std::size_t long_listing = 1000;  // rows: more take a turn's time to write
constexpr Milliseconds accept_pause{250};
constexpr Milliseconds linger{5000};
constexpr std::string_view go_on = "HTTP/1.1 100 Continue\r\n\r\n";

bool is_loopback(const asio::ip::address& address) {
  if (address.is_v6() && address.to_v6().is_v4_mapped()) {
    return asio::ip::make_address_v4(asio::ip::v4_mapped, address.to_v6()).is_loopback();
  }
  return address.is_loopback();
}

// Names that clients gave stand in some.
std::string header_value(std::string_view text) {
  std::string value(text.substr(0, max_header_value));
  std::ranges::replace_if(value, [](char c) { return c < ' ' || c > '~'; }, '?');
  return value;
}

std::string json_text(const boost::json::value& body) {
  return body.is_null() ? std::string() : as_utf8(boost::json::serialize(body));
}

web::response<web::string_body> to_http(Response response, const web::request_header<>& request,
                                        bool keep_alive) {
  web::response<web::string_body> out(static_cast<web::status>(response.status), request.version());
  for (const auto& [name, value] : response.headers)
    out.insert(name, header_value(value));
  if (out.count(web::field::content_type) == 0)
    out.set(web::field::content_type, "application/json");
  out.set(web::field::cache_control, "no-cache");
  if (response.status == 401) {
    out.set(web::field::www_authenticate, "Basic realm=\"RabbitMQ Management\"");
  }
  if (!response.location.empty()) out.set(web::field::location, response.location);
  out.keep_alive(keep_alive);
  std::string body = response.text.empty() ? json_text(response.body) : std::move(response.text);
  if (response.status != 204) out.content_length(body.size());
  if (request.method() != web::verb::head) out.body() = std::move(body);
  return out;
}

Response too_large(std::size_t limit) {
  return error_response(413, "payload_too_large",
                        fmt::format("this user's request may have a body of {} octets", limit));
}

// The client may still be sending, and a close with unread octets would reset the connection
// before it has read the answer.
asio::awaitable<void> refuse(Stream& stream, const web::request_header<>& request, Response why) {
  stream.expires_after(linger);
  const auto reply = to_http(std::move(why), request, false);
  co_await web::async_write(stream, reply, as_result);
  boost::system::error_code error;
  stream.socket().shutdown(asio::socket_base::shutdown_send, error);
  for (std::string unread(65536, 0); !error;)
    error = std::get<0>(co_await stream.async_read_some(asio::buffer(unread), as_result));
}

}  // namespace

// Shared with the coroutines, which may end a turn after the Server.
struct Server::State : std::enable_shared_from_this<Server::State> {
  State(runtime::Reactor& r, inspect::Inspector& i, Definitions& d, ServerOptions o)
      : reactor(r),
        inspector(i),
        definitions(d),
        options(std::move(o)),
        acceptor(r.io()),
        local_acceptor(r.io()) {}

  enum class Client : std::uint8_t { remote, loopback, local };  // local: by the node's own socket

  // Of one large request.
  class Place {
   public:
    explicit Place(State& state) : state_(state) { ++state_.imports; }
    ~Place() { --state_.imports; }
    Place(const Place&) = delete;
    Place& operator=(const Place&) = delete;

   private:
    State& state_;
  };

  asio::awaitable<void> accept();
  asio::awaitable<void> accept_locally();
  asio::awaitable<void> pause();
  void begin(asio::generic::stream_protocol::socket socket, Client client);
  asio::awaitable<void> serve(std::shared_ptr<Stream> stream, Client client, Places::Number place);
  void let_in(web::request<web::string_body>& request) const;
  bool is_administrator(const web::request<web::string_body>& request, bool loopback);
  asio::awaitable<Response> answer(web::request<web::string_body>& request, bool loopback);
  void close();

  runtime::Reactor& reactor;
  inspect::Inspector& inspector;
  Definitions& definitions;
  const ServerOptions options;
  tcp::acceptor acceptor;
  Local::acceptor local_acceptor;
  std::unique_ptr<config::LocalSocket> local_socket;
  Vouch vouch;
  std::uint16_t port = 0;
  bool stopped = false;
  std::size_t imports = 0;
  std::set<std::shared_ptr<Stream>> streams;
  Places places{std::min<std::size_t>(options.max_connections,
                                      runtime::DescriptorPlan(runtime::descriptor_limit()).http)};
};

asio::awaitable<void> Server::State::accept() {
  const auto self = shared_from_this();
  while (!stopped) {
    auto [error, socket] = co_await acceptor.async_accept(as_result);
    if (stopped) co_return;
    if (error) {
      co_await pause();
      continue;
    }
    boost::system::error_code no_peer;
    const bool loopback = is_loopback(socket.remote_endpoint(no_peer).address());
    begin(std::move(socket), loopback ? Client::loopback : Client::remote);
  }
}

asio::awaitable<void> Server::State::accept_locally() {
  const auto self = shared_from_this();
  while (!stopped) {
    auto [error, socket] = co_await local_acceptor.async_accept(as_result);
    if (stopped) co_return;
    if (error)
      co_await pause();
    else if (config::LocalSocket::is_trusted(socket.native_handle()))
      begin(std::move(socket), Client::local);
  }
}

// Out of descriptors, most likely: at once it would only fail again, and nothing else would run.
asio::awaitable<void> Server::State::pause() {
  asio::steady_timer timer(reactor.io(), accept_pause);
  co_await timer.async_wait(as_result);
}

void Server::State::begin(asio::generic::stream_protocol::socket socket, Client client) {
  auto stream = std::make_shared<Stream>(std::move(socket));
  const auto place = places.take([stream] { stream->close(); });
  if (!place) return;  // the socket closes itself
  streams.insert(stream);
  runtime::spawn(reactor, "http connection", serve(stream, client, *place),
                 [self = shared_from_this(), stream, place] {
                   self->places.leave(*place);
                   self->streams.erase(stream);
                 });
}

// Who comes by the node's own socket is an administrator, unless they say who they are.
void Server::State::let_in(web::request<web::string_body>& request) const {
  if (!request[web::field::authorization].empty()) return;
  const auto target = request.target();
  const auto parsed = parse_target({target.data(), target.size()});
  const bool names_vhost = parsed && parsed->path.size() > 1;
  request.set(web::field::authorization, vouch(names_vhost ? parsed->path[1] : ""));
}

asio::awaitable<void> Server::State::serve(std::shared_ptr<Stream> stream, Client client,
                                           Places::Number number) {
  const auto self = shared_from_this();
  const bool loopback = client != Client::remote;
  beast::flat_buffer buffer;
  for (bool keep_alive = true; keep_alive && !stopped;) {
    web::request_parser<web::string_body> parser;
    parser.header_limit(max_header);
    parser.body_limit(std::numeric_limits<std::uint64_t>::max());
    stream->expires_after(options.idle_timeout);
    const auto [bad_header, head] =
        co_await web::async_read_header(*stream, buffer, parser, as_result);
    if (bad_header) break;
    if (client == Client::local) let_in(parser.get());
    const auto length = parser.content_length();
    const bool is_large = length ? *length > options.max_body : parser.chunked();
    // Nobody else's request may take much memory.
    const bool may_be_large = is_large && is_administrator(parser.get(), loopback);
    const bool has_room = may_be_large && imports < options.max_imports;
    const std::size_t limit = has_room ? options.max_import : options.max_body;
    // Some clients tell who they are only after a 401.
    const bool may_try_again = parser.get()[web::field::authorization].empty() && length &&
                               *length <= options.max_import &&
                               parser.get().target().contains("/api/definitions");
    const Response refusal =
        may_be_large && !has_room
            ? error_response(503, "service_unavailable", "other large requests are under way")
        : may_try_again ? not_authorised("Login failed")
                        : too_large(limit);
    if (length.value_or(0) > limit) co_return co_await refuse(*stream, parser.get(), refusal);
    std::optional<Place> place;
    if (has_room) {
      place.emplace(*this);
      places.asked(number);
    }
    parser.body_limit(limit);
    if (!parser.is_done() && beast::iequals(parser.get()[web::field::expect], "100-continue"))
      co_await asio::async_write(*stream, asio::buffer(go_on), as_result);
    const auto [read_error, read] = co_await web::async_read(*stream, buffer, parser, as_result);
    if (read_error == web::error::body_limit)
      co_return co_await refuse(*stream, parser.get(), refusal);
    if (read_error) break;
    places.asked(number);
    auto request = parser.release();
    stream->expires_never();  // the inspector answers within its own bound
    const auto reply = to_http(co_await answer(request, loopback), request, request.keep_alive());
    keep_alive = reply.keep_alive();
    stream->expires_after(options.idle_timeout);
    const auto [write_error, written] = co_await web::async_write(*stream, reply, as_result);
    if (write_error) break;
    places.answered(number);
  }
  boost::system::error_code ignored;
  stream->socket().shutdown(asio::socket_base::shutdown_send, ignored);
}

bool Server::State::is_administrator(const web::request<web::string_body>& request, bool loopback) {
  const auto authorization = request[web::field::authorization];
  const auto who = auth::parse_basic({authorization.data(), authorization.size()});
  if (!who) return false;
  const auto login = inspector.login(who->user, who->password, loopback);
  return login && std::ranges::find(login->tags, "administrator") != login->tags.end();
}

// Takes the request's body.
asio::awaitable<Response> Server::State::answer(web::request<web::string_body>& request,
                                                bool loopback) {
  std::string_view target(request.target().data(), request.target().size());
  if (target.starts_with(options.path_prefix + "/api"))
    target.remove_prefix(options.path_prefix.size());
  auto parsed = parse_target(target);
  if (!parsed) co_return not_found();
  const auto method = request.method_string();
  const auto authorization = request[web::field::authorization];
  parsed->method.assign(method.data(), method.size());
  parsed->authorization.assign(authorization.data(), authorization.size());
  if (const auto reason = request["X-Reason"]; !reason.empty())
    parsed->query["reason"].assign(reason.data(), reason.size());
  parsed->body = std::move(request.body());
  parsed->loopback = loopback;
  Response response = co_await route(inspector, definitions, *std::move(parsed));
  if (response.body.is_array() && response.body.get_array().size() > long_listing)
    response.text = co_await aside(
        definitions, [&response] { return json_text(std::exchange(response.body, nullptr)); });
  co_return response;
}

void Server::State::close() {
  stopped = true;
  boost::system::error_code ignored;
  acceptor.close(ignored);
  if (local_acceptor.is_open()) local_socket->remove();
  local_acceptor.close(ignored);
  for (const auto& stream : streams)
    stream->close();
}

std::expected<std::unique_ptr<Server>, std::string> Server::listen(runtime::Reactor& reactor,
                                                                   inspect::Inspector& inspector,
                                                                   Definitions& definitions,
                                                                   ServerOptions options) {
  boost::system::error_code error;
  auto state = std::make_shared<State>(reactor, inspector, definitions, options);
  if (!options.tcp) return std::unique_ptr<Server>(new Server(std::move(state)));
  const auto fail = [&](const char* what) {
    return std::unexpected(
        fmt::format("HTTP API: {} {}:{}: {}", what, options.host, options.port, error.message()));
  };
  tcp::resolver resolver(reactor.io());
  const auto found = resolver.resolve(options.host, std::to_string(options.port), error);
  if (error || found.empty()) return fail("cannot resolve");
  const tcp::endpoint endpoint = *found.begin();
  state->acceptor.open(endpoint.protocol(), error);
  if (!error) state->acceptor.set_option(asio::socket_base::reuse_address(true), error);
  if (!error) state->acceptor.bind(endpoint, error);
  if (!error) state->acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error) return fail("cannot listen on");
  state->port = state->acceptor.local_endpoint(error).port();
  runtime::spawn(reactor, "http listener", state->accept());
  return std::unique_ptr<Server>(new Server(std::move(state)));
}

std::expected<void, std::string> Server::listen_locally(const std::string& data_dir, Vouch vouch) {
  auto place = std::make_unique<config::LocalSocket>(data_dir);
  place->remove();  // the store is this process's, and so is what another one left
  Local::acceptor acceptor(state_->reactor.io());
  boost::system::error_code error;
  acceptor.open(Local(), error);
  if (!error) config::LocalSocket::keep_private(acceptor.native_handle());
  if (!error) acceptor.bind(Local::endpoint(place->address()), error);
  if (!error) acceptor.listen(asio::socket_base::max_listen_connections, error);
  if (error)
    return std::unexpected(fmt::format("cannot listen at {}: {}", place->path(), error.message()));
  state_->reactor.post([state = state_, place = std::move(place), vouch = std::move(vouch),
                        acceptor = std::move(acceptor)]() mutable {
    if (state->stopped) return;
    state->local_socket = std::move(place);
    state->vouch = std::move(vouch);
    state->local_acceptor = std::move(acceptor);
    runtime::spawn(state->reactor, "local http listener", state->accept_locally());
  });
  return {};
}

Server::~Server() {
  stop();
}

std::uint16_t Server::port() const {
  return state_->port;
}

void Server::stop() {
  CHECK(!state_->reactor.is_here());
  std::promise<void> closed;
  auto done = closed.get_future();
  // Dropped, not run, when the reactor has stopped already: then nothing runs any more either.
  state_->reactor.post([state = state_, closed = std::move(closed)]() mutable {
    state->close();
    closed.set_value();
  });
  done.wait();
}

}  // namespace warren::http
