// Client: the socket and the buffers of one AMQP 0-9-1 connection. Received bytes stay where they
// are read, so that they can be replicated and delivered as slices. Writes block.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>

#include "broker/amqp_codec/output_buffer.h"
#include "broker/base/bytes.h"
#include "tests/bench/floor/require.h"

namespace warren::bench {

class Client {
 public:
  explicit Client(int socket) : socket_(socket) {}
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  ~Client() { ::close(socket_); }

  [[nodiscard]] int socket() const { return socket_; }
  [[nodiscard]] Bytes unread() const { return {chunk_, {&chunk_[begin_], end_ - begin_}}; }
  void consume(std::size_t count) { begin_ += count; }

  // Returns false if the connection has ended.
  bool receive() {
    if (chunk_bytes - end_ < read_bytes) replace_chunk();
    const ssize_t count = ::read(socket_, &chunk_[end_], read_bytes);
    if (count > 0) end_ += static_cast<std::size_t>(count);
    return count > 0;
  }

  // Output for a client that has disconnected is dropped.
  void flush() {
    while (!output.empty()) {
      std::array<amqp::OutputBuffer::Piece, 64> pieces;
      std::array<iovec, pieces.size()> vectors{};
      const std::size_t count = output.gather(pieces);
      for (std::size_t i = 0; i < count; ++i)
        vectors[i] = {const_cast<char*>(pieces[i].data), pieces[i].size};
      const msghdr message{.msg_iov = vectors.data(), .msg_iovlen = count};
      const ssize_t sent = ::sendmsg(socket_, &message, MSG_NOSIGNAL);
      output.consume(sent < 0 ? output.size() : static_cast<std::size_t>(sent));
    }
  }

  amqp::OutputBuffer output;
  std::uint64_t publish_tag = 0, delivery_tag = 0;
  std::size_t uncommitted_bytes = 0;
  bool is_greeted = false, wants_confirms = false, is_paused = false;

 private:
  static constexpr std::size_t chunk_bytes = 1u << 20, read_bytes = 256u << 10;

  void replace_chunk() {
    const Bytes rest = unread();
    require(rest.size() <= chunk_bytes - read_bytes, "receive a message of more than 768 KiB");
    chunk_ = std::make_shared_for_overwrite<char[]>(chunk_bytes);
    std::memcpy(chunk_.get(), rest.data(), rest.size());
    begin_ = 0;
    end_ = rest.size();
  }

  int socket_;
  std::shared_ptr<char[]> chunk_ = std::make_shared_for_overwrite<char[]>(chunk_bytes);
  std::size_t begin_ = 0, end_ = 0;
};

}  // namespace warren::bench
