// Session: the TLS state of one connection. OpenSSL only sees memory, so one system call carries
// many records, and a handshake can be computed on a thread that does not own the socket. An idle
// session holds no buffer. It never blocks. Any thread, one at a time.
#pragma once

#include <boost/system/error_code.hpp>
#include <cstddef>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "broker/base/result.h"
#include "broker/tls/hello_size_check.h"
#include "broker/tls/session_info.h"

struct bio_st;
struct ssl_st;

namespace warren::tls {

class Session {
 public:
  using ErrorCode = boost::system::error_code;
  using MakeSsl = std::function<Result<std::shared_ptr<ssl_st>>()>;

  // Does not own the socket. The first advance_handshake() calls `make_ssl`.
  Session(int socket, MakeSsl make_ssl) : socket_(socket), make_ssl_(std::move(make_ssl)) {}
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  // Does not use the socket. Returns null until the handshake is complete. Call flush() afterwards,
  // even after an error.
  Result<std::shared_ptr<const SessionInfo>> advance_handshake();
  ErrorCode receive_handshake();
  ErrorCode flush();

  // Both return a count or set `error`, which may be would_block. Bytes that write() did not count
  // may already be encrypted, so the next call must begin with them.
  std::size_t read(std::span<char> room, ErrorCode& error);
  std::size_t write(std::span<std::string_view> pieces, ErrorCode& error);
  // Sends close_notify if the socket has room for it.
  void shut_down();

  // If false, read() may have a result although the socket is not readable.
  bool needs_input() const { return needs_input_; }
  // Adds this session's share to the bytes that the kernel has yet to deliver.
  std::size_t undelivered_bytes(std::size_t in_kernel) const;

 private:
  void attach_buffers();
  static int supply_input(bio_st* bio, char* out, int room);
  static int collect_output(bio_st* bio, const char* data, int size);
  ErrorCode receive(std::size_t wanted);
  void keep_input();
  std::size_t decrypt(std::span<char> room);
  std::size_t encrypt_batch(std::span<std::string_view>& pieces);

  const int socket_;
  MakeSsl make_ssl_;
  std::shared_ptr<ssl_st> ssl_;
  std::string_view input_;  // in the thread's buffer during a call, and otherwise in kept_input_
  std::string kept_input_;
  std::string output_;
  std::size_t uncounted_bytes_ = 0;  // encrypted, and not yet reported by write()
  HelloSizeCheck hello_size_;
  ErrorCode failure_;  // fatal in both directions
  bool needs_input_ = false, input_ended_ = false;
};

}  // namespace warren::tls
