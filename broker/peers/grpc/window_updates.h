// WindowUpdates: keeps gRPC 1.51 from answering each message of a stream with a packet of its own.
// That version sends an HTTP/2 WINDOW_UPDATE as soon as the next read begins, however few bytes
// were received, which wakes the sender's poller. It has no setting for this.
//
// The source file therefore defines grpc_chttp2_initiate_write, which the library calls through the
// dynamic linker. A deferred update stays queued in gRPC, and leaves with the connection's next
// write. With another version of gRPC, or a build that does not call that function, every update is
// sent as usual. Owned by a Stream; one thread at a time.
#pragma once

#include <cstddef>
#include <functional>

namespace warren::peers {

class WindowUpdates {
 public:
  void on_message(std::size_t bytes);
  // Runs `start_read`, and defers the update that it causes unless enough bytes have been received.
  void begin_read(const std::function<void()>& start_read);

 private:
  std::size_t unannounced_bytes_ = 0;
  std::size_t undeferred_reads_ = 0;
};

}  // namespace warren::peers
