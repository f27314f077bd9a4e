// ConnectionPool: the AMQP 0-9-1 connections that many transfers share, each on channels of its
// own. A connection is opened for its first channel, and closed after its last one. To use it, pass
// it to a TransferEngine or a Channel. One thread.
//
// Channels share a connection if they have the same URI (with its account and TLS options), name
// and side. A channel error, a timeout or a stalled transfer affects only its own channel. But a
// broker answers some requests by closing the connection, as RabbitMQ does for an unknown exchange
// type. Send such a request on a Channel without a pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

class ChannelCarrier;

// A broker stops reading from a connection that publishes during an alarm. Acknowledgements and
// declarations must still reach it, so the two sides never share a connection.
enum class Side : std::uint8_t { source, destination };

class ConnectionPool {
 public:
  // A connection has at most this many channels, or fewer if the broker's channel_max is lower.
  static constexpr std::uint16_t max_channels = 256;

  // `connect_in_process` is needed for URIs without a host.
  explicit ConnectionPool(asio::any_io_executor executor,
                          ConnectInProcess connect_in_process = nullptr);
  ~ConnectionPool() { close(); }
  ConnectionPool(const ConnectionPool&) = delete;
  ConnectionPool& operator=(const ConnectionPool&) = delete;

  // Closes all sockets at once, which fails their channels. Call it when the node stops.
  void close();
  // The connections that are opening, open or closing.
  std::size_t connections() const;
  const ConnectInProcess& connect_in_process() const { return connect_in_process_; }

  // For Channel. Returns a connection with room for a channel. It may still be opening.
  // `is_private`: it is a new one, and gets no other channels.
  std::shared_ptr<ChannelCarrier> carrier_for(const Uri& uri, const std::string& name, Side side,
                                              bool is_private);

 private:
  struct Entry {
    Uri uri;
    std::string name;
    Side side = Side::source;
    bool is_private = false;
    std::weak_ptr<ChannelCarrier> carrier;
    bool is_closed() const;
  };

  const asio::any_io_executor executor_;
  const ConnectInProcess connect_in_process_;
  std::vector<Entry> entries_;
};

}  // namespace warren::shovel
