// Connection: the client's side of a connection of RabbitMQ's stream protocol. Publishing and
// receiving allocate nothing for a record. Frames are buffered until flush(), except requests that
// have a reply. Lives on the thread of its executor.
// Source: RabbitMQ's stream protocol reference.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "broker/amqp_client/basic_connection.h"
#include "broker/stream_client/types.h"

namespace warren::stream_client {

using amqp_client::CloseReason;
using amqp_client::Uri;

// The Uri that is given to open() must have a port.
class Connection final : public amqp_client::BasicConnection {
 public:
  struct Options {
    std::string name;  // shown in the broker's list of connections
    // A broker never splits a chunk, so a delivery may exceed the negotiated frame size.
    std::uint32_t max_incoming_frame_bytes = 1u << 30;
    std::size_t normal_read_bytes = 1u << 20;
    std::chrono::seconds heartbeat_interval{60};
    // The connection fails after more heartbeat intervals than this without any input.
    std::optional<int> max_silent_intervals;
  };

  // Each is optional. Views are valid only during the call. None is called after close().
  struct Handlers {
    std::function<void(PublisherId, std::span<const std::uint64_t> ids)> on_confirmed;
    std::function<void(PublisherId, std::uint64_t id, const Failure&)> on_refused;
    // Each chunk uses one credit.
    std::function<void(SubscriptionId, const Chunk&)> on_chunk;
    // The broker has ended this stream's publishers and subscriptions.
    std::function<void(std::string_view stream)> on_stream_lost;
    // The frames of one read were handled. state() may have changed.
    std::function<void()> on_read;
    // This many bytes were written to the socket.
    std::function<void(std::size_t)> on_written;
    // The connection failed, or a closing handshake has ended it.
    std::function<void(const CloseReason&)> on_closed;
  };

  Connection(const boost::asio::any_io_executor& executor, Options options);

  // REQUIRES: no handler is running.
  void set_handlers(Handlers handlers) { handlers_ = std::move(handlers); }

  // --- All of the following require that the connection has been open.

  // The address that this node advertises. Behind a load balancer, it identifies the node.
  const Address& advertised() const { return advertised_; }
  // The largest frame that may be sent.
  std::uint32_t frame_max() const { return frame_max_; }

  // --- Requests. `reply` is called once, unless the owner calls close() first.

  void find_nodes(std::string_view stream, Reply<StreamNodes> reply);
  // The result is empty if nothing was ever written to the stream.
  void find_chunks(std::string_view stream, Reply<std::optional<ChunkRange>> reply);
  // The names of `arguments` have no "x-".
  void create(std::string_view stream, const Properties& arguments, Reply<> reply);
  void remove(std::string_view stream, Reply<> reply);
  // The broker deduplicates by publishing id unless `name` is empty.
  void declare_publisher(PublisherId id, std::string_view name, std::string_view stream,
                         Reply<> reply);
  void delete_publisher(PublisherId id, Reply<> reply);
  // The highest publishing id of the publisher `name`, or 0.
  void query_sequence(std::string_view name, std::string_view stream, Reply<std::uint64_t> reply);
  // `credit` counts chunks.
  void subscribe(SubscriptionId id, std::string_view stream, Start start, std::uint16_t credit,
                 Reply<> reply);
  void unsubscribe(SubscriptionId id, Reply<> reply);
  void query_offset(std::string_view name, std::string_view stream, Reply<std::uint64_t> reply);

  // --- Commands without a reply.

  // One frame, whose publishing ids rise by one from `first_id`.
  // REQUIRES: publish_frame_bytes() <= frame_max().
  void publish(PublisherId id, std::uint64_t first_id, std::span<const std::string_view> messages);
  // One frame of whole entries. RabbitMQ refuses a frame with both a filter value and a sub-entry
  // batch.
  void publish_entries(PublisherId id, std::span<const OutgoingEntry> entries);
  void add_credit(SubscriptionId id, std::uint16_t chunks);
  void store_offset(std::string_view name, std::string_view stream, std::uint64_t offset);

  // The size of a frame with `count` messages that have `bytes` in all.
  static constexpr std::size_t publish_frame_bytes(std::size_t count, std::size_t bytes) {
    return 13 + 12 * count + bytes;
  }

 private:
  // Gets the content of the response, or the reason why none will come.
  using Pending = std::function<void(Answer<std::string_view>)>;

  void write_greeting(const Uri& uri) override;
  void write_heartbeat() override;
  void write_close() override;
  void parse(std::string_view& unread) override;
  void on_read() override;
  void on_written(std::size_t bytes) override;
  void on_closed(const CloseReason& reason) override;

  template <typename Command>
  void send(const Command& command);
  template <typename Response, typename Request, typename Value, typename Convert>
  void ask(Request request, Reply<Value> reply, Convert convert);
  template <typename Request>
  void ask(Request request, Reply<> reply);
  void log_in(const Uri& uri);
  // These return false if the frame is malformed.
  bool handle_frame(std::string_view whole);
  bool handle_tune(std::string_view content);
  bool handle_delivery(std::string_view whole);
  bool handle_confirms(std::string_view content);
  bool handle_refusals(std::string_view content);
  bool handle_response(std::string_view content);
  bool handle_close(std::string_view content);

  const Options options_;
  Handlers handlers_;
  std::string vhost_;
  Address advertised_;
  std::uint32_t frame_max_ = 0;
  std::uint32_t last_correlation_id_ = 0;
  std::map<std::uint32_t, Pending> pending_;
  // Reused for each frame.
  std::vector<std::uint64_t> confirmed_;
  std::string frame_;
};

}  // namespace warren::stream_client
