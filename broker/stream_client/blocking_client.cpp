#include "broker/stream_client/blocking_client.h"

#include <fmt/format.h>

#include <utility>

namespace warren::stream_client {

BlockingClient::BlockingClient(boost::asio::io_context& io, Connection::Options options,
                               std::chrono::seconds timeout)
    : io_(io),
      timeout_(timeout),
      connection_(std::make_shared<Connection>(io.get_executor(), std::move(options))) {
  set_handlers({});
}

void BlockingClient::set_handlers(Connection::Handlers handlers) {
  handlers.on_closed = [this, next = std::move(handlers.on_closed)](const CloseReason& reason) {
    close_reason_ = reason;
    if (next) next(reason);
  };
  connection_->set_handlers(std::move(handlers));
}

Answer<bool> BlockingClient::run_until(const std::function<bool()>& is_done,
                                       std::chrono::milliseconds time) {
  const auto deadline = std::chrono::steady_clock::now() + time;
  connection_->flush();
  while (!is_done()) {
    if (connection_->state() == Connection::State::closed)
      return std::unexpected(
          Failure{0, close_reason_ ? close_reason_->summary : "the connection is closed"});
    if (std::chrono::steady_clock::now() >= deadline) return false;
    if (io_.stopped()) io_.restart();
    io_.run_one_until(deadline);
  }
  return true;
}

Answer<> BlockingClient::await(const std::function<bool()>& is_done, std::chrono::seconds timeout) {
  const Answer<bool> is_in_time = run_until(is_done, timeout);
  if (!is_in_time) return std::unexpected(is_in_time.error());
  if (*is_in_time) return {};
  connection_->close();
  return std::unexpected(Failure{0, fmt::format("no answer in {} s", timeout.count())});
}

// If this fails, the connection is closed, so it never calls the reply later.
template <typename Value>
Answer<Value> BlockingClient::call(const std::function<void(Reply<Value>)>& send) {
  std::optional<Answer<Value>> answer;
  send([&answer](Answer<Value> given) { answer.emplace(std::move(given)); });
  const Answer<> done = await([&answer] { return answer.has_value(); }, timeout_);
  if (!done) return std::unexpected(done.error());
  return *std::move(answer);
}

Answer<> BlockingClient::open(Uri uri, std::optional<std::chrono::seconds> timeout) {
  if (uri.port == 0) uri.port = uri.tls ? default_tls_port : default_port;
  // Resolving asynchronously would start a thread, which makes every allocation slower.
  boost::system::error_code error;
  const Connection::Endpoints endpoints =
      boost::asio::ip::tcp::resolver(io_).resolve(uri.host, fmt::to_string(uri.port), error);
  Answer<> opened = std::unexpected(Failure{0, error.message()});
  if (!error) {
    connection_->open(uri, endpoints, tls::ComputeOn::executor);
    opened = await([this] { return connection_->state() == Connection::State::open; },
                   timeout.value_or(timeout_));
  }
  if (opened) return {};
  return std::unexpected(
      Failure{0, fmt::format("{}:{}: {}", uri.host, uri.port, opened.error().text)});
}

void BlockingClient::disconnect() {
  if (connection_->state() == Connection::State::open) {
    connection_->begin_close();
    (void)await([] { return false; }, timeout_);
  }
  connection_->close();
}

Answer<StreamNodes> BlockingClient::find_nodes(std::string_view stream) {
  return call<StreamNodes>([&](auto reply) { connection_->find_nodes(stream, std::move(reply)); });
}

Answer<std::optional<ChunkRange>> BlockingClient::find_chunks(std::string_view stream) {
  return call<std::optional<ChunkRange>>(
      [&](auto reply) { connection_->find_chunks(stream, std::move(reply)); });
}

Answer<> BlockingClient::create(std::string_view stream, const Properties& arguments) {
  return call<void>([&](auto reply) { connection_->create(stream, arguments, std::move(reply)); });
}

Answer<> BlockingClient::remove(std::string_view stream) {
  return call<void>([&](auto reply) { connection_->remove(stream, std::move(reply)); });
}

Answer<> BlockingClient::declare_publisher(PublisherId id, std::string_view name,
                                           std::string_view stream) {
  return call<void>(
      [&](auto reply) { connection_->declare_publisher(id, name, stream, std::move(reply)); });
}

Answer<> BlockingClient::delete_publisher(PublisherId id) {
  return call<void>([&](auto reply) { connection_->delete_publisher(id, std::move(reply)); });
}

Answer<std::uint64_t> BlockingClient::query_sequence(std::string_view name,
                                                     std::string_view stream) {
  return call<std::uint64_t>(
      [&](auto reply) { connection_->query_sequence(name, stream, std::move(reply)); });
}

Answer<> BlockingClient::subscribe(SubscriptionId id, std::string_view stream, Start start,
                                   std::uint16_t credit) {
  return call<void>(
      [&](auto reply) { connection_->subscribe(id, stream, start, credit, std::move(reply)); });
}

Answer<> BlockingClient::unsubscribe(SubscriptionId id) {
  return call<void>([&](auto reply) { connection_->unsubscribe(id, std::move(reply)); });
}

Answer<std::uint64_t> BlockingClient::query_offset(std::string_view name, std::string_view stream) {
  return call<std::uint64_t>(
      [&](auto reply) { connection_->query_offset(name, stream, std::move(reply)); });
}

}  // namespace warren::stream_client
