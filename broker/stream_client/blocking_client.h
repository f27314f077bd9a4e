// BlockingClient: a Connection for tools that set up synchronously. Each call runs the io_context
// until the reply arrives. The connection's handlers are called meanwhile. Lives on the thread that
// runs the io_context, and must not be called from one of its handlers.
#pragma once

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "broker/stream_client/connection.h"

namespace warren::stream_client {

class BlockingClient {
 public:
  // `io` must outlive this. A call that exceeds `timeout` fails, and closes the connection.
  BlockingClient(boost::asio::io_context& io, Connection::Options options,
                 std::chrono::seconds timeout = std::chrono::seconds(30));
  ~BlockingClient() { connection_->close(); }
  BlockingClient(const BlockingClient&) = delete;
  BlockingClient& operator=(const BlockingClient&) = delete;

  // Connects and logs in. A port of 0 is the default one. An error starts with "host:port: ".
  Answer<> open(Uri uri, std::optional<std::chrono::seconds> timeout = std::nullopt);

  // --- See Connection. REQUIRES: open() has succeeded.

  Answer<StreamNodes> find_nodes(std::string_view stream);
  Answer<std::optional<ChunkRange>> find_chunks(std::string_view stream);
  Answer<> create(std::string_view stream, const Properties& arguments);
  Answer<> remove(std::string_view stream);
  Answer<> declare_publisher(PublisherId id, std::string_view name, std::string_view stream);
  Answer<> delete_publisher(PublisherId id);
  Answer<std::uint64_t> query_sequence(std::string_view name, std::string_view stream);
  Answer<> subscribe(SubscriptionId id, std::string_view stream, Start start, std::uint16_t credit);
  Answer<> unsubscribe(SubscriptionId id);
  Answer<std::uint64_t> query_offset(std::string_view name, std::string_view stream);

  // Runs the io_context until `is_done` returns true. Returns false if `time` passes first, and
  // fails if the connection does.
  Answer<bool> run_until(const std::function<bool()>& is_done, std::chrono::milliseconds time);
  // Ends the connection with a closing handshake, if it is open.
  void disconnect();

  // Use this instead of the connection's own function. REQUIRES: no handler is running.
  void set_handlers(Connection::Handlers handlers);
  Connection& connection() const { return *connection_; }

 private:
  template <typename Value>
  Answer<Value> call(const std::function<void(Reply<Value>)>& send);
  Answer<> await(const std::function<bool()>& is_done, std::chrono::seconds timeout);

  boost::asio::io_context& io_;
  const std::chrono::seconds timeout_;
  const std::shared_ptr<Connection> connection_;
  std::optional<CloseReason> close_reason_;
};

}  // namespace warren::stream_client
