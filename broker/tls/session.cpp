#include "broker/tls/session.h"

#include <openssl/ssl.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <boost/asio/error.hpp>
#include <cerrno>

#include "broker/base/printable.h"
#include "broker/tls/algorithms.h"
#include "broker/tls/certificate.h"
#include "broker/tls/handles.h"

namespace warren::tls {

namespace {

constexpr std::size_t record_bytes = SSL3_RT_MAX_PLAIN_LENGTH;
// For one send(). It is also the most that a session holds for a peer that does not read.
constexpr std::size_t batch_bytes = 4 * record_bytes;
constexpr std::size_t batch_capacity = batch_bytes + 1024;  // with headers, padding and tags
// These bound the time of one call.
constexpr std::size_t max_write_bytes = 1 << 20, max_receive_bytes = 256 << 10;

// Shared by the sessions of one thread.
struct ThreadBuffers {
  std::array<char, max_receive_bytes> input;
  std::array<char, record_bytes> record;
  std::string output;
};

ThreadBuffers& thread_buffers() {
  thread_local const auto buffers = std::make_unique_for_overwrite<ThreadBuffers>();
  return *buffers;
}

class TlsErrorCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "tls"; }
  using error_category::message;
  std::string message(int code) const override {
    const char* reason = ERR_reason_error_string(static_cast<unsigned>(code));
    return std::string("TLS: ") + (reason != nullptr ? reason : "protocol error");
  }
};

Session::ErrorCode take_error_code() {
  static const TlsErrorCategory category;
  const int code = static_cast<int>(ERR_peek_error());
  ERR_clear_error();
  return {code != 0 ? code : -1, category};
}

std::string handshake_failure(const SSL* ssl) {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  std::string text = take_error();
  if (reason == SSL_R_WRONG_VERSION_NUMBER || reason == SSL_R_HTTP_REQUEST)
    return "the peer does not use TLS on this port";
  if (reason != SSL_R_CERTIFICATE_VERIFY_FAILED) return text;
  const long result = SSL_get_verify_result(ssl);
  const bool unknown_issuer = result >= X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT &&
                              result <= X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE;
  return text + ": " + X509_verify_cert_error_string(result) +
         (unknown_issuer ? " (its root CA must be in cacertfile)" : "");
}

SessionInfo session_info_of(const SSL* ssl) {
  SessionInfo info = negotiated_algorithms(*ssl);
  if (const char* name = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name))
    info.server_name = printable(name);
  const X509* peer = SSL_get0_peer_certificate(ssl);
  if (peer != nullptr && SSL_get_verify_result(ssl) == X509_V_OK) info.peer = names_of(*peer);
  return info;
}

// Removes up to `limit` bytes from the first piece.
std::string_view take_front(std::span<std::string_view>& pieces, std::size_t limit) {
  const std::string_view taken = pieces.front().substr(0, limit);
  pieces.front().remove_prefix(taken.size());
  if (pieces.front().empty()) pieces = pieces.subspan(1);
  return taken;
}

// Small pieces are copied together, because a record costs more than the copy.
std::string_view take_record(std::span<std::string_view>& pieces) {
  if (pieces.size() == 1 || pieces.front().size() >= record_bytes)
    return take_front(pieces, record_bytes);
  char* record = thread_buffers().record.data();
  std::size_t size = 0;
  while (!pieces.empty() && size < record_bytes)
    size += take_front(pieces, record_bytes - size).copy(record + size, record_bytes - size);
  return {record, size};
}

}  // namespace

int Session::supply_input(BIO* bio, char* out, int room) {
  std::string_view& input = static_cast<Session*>(BIO_get_data(bio))->input_;
  BIO_clear_retry_flags(bio);
  if (input.empty()) {
    BIO_set_retry_read(bio);
    return -1;
  }
  const std::size_t count = input.copy(out, static_cast<std::size_t>(room));
  input.remove_prefix(count);
  return static_cast<int>(count);
}

int Session::collect_output(BIO* bio, const char* data, int size) {
  static_cast<Session*>(BIO_get_data(bio))->output_.append(data, static_cast<std::size_t>(size));
  return size;
}

void Session::attach_buffers() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "session");
    BIO_meth_set_read(made, supply_input);
    BIO_meth_set_write(made, collect_output);
    BIO_meth_set_ctrl(
        made, [](BIO*, int request, long, void*) { return request == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  BIO* bio = BIO_new(method);
  BIO_set_data(bio, this);
  SSL_set_bio(ssl_.get(), bio, bio);
}

Result<std::shared_ptr<const SessionInfo>> Session::advance_handshake() {
  if (!ssl_) {
    auto made = std::exchange(make_ssl_, nullptr)();
    if (!made) return std::unexpected(made.error());
    ssl_ = *std::move(made);
    attach_buffers();
  }
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) return std::make_shared<const SessionInfo>(session_info_of(ssl_.get()));
  if (SSL_get_error(ssl_.get(), result) == SSL_ERROR_WANT_READ) return nullptr;
  return fail(ReplyCode::access_refused, handshake_failure(ssl_.get()));
}

// Only TLS 1.3 allows a second ClientHello, and earlier versions encrypt records of the same type.
Session::ErrorCode Session::receive_handshake() {
  const ErrorCode error = receive(record_bytes / 4);
  keep_input();
  const bool may_get_hello =
      !ssl_ || (SSL_is_server(ssl_.get()) == 1 && SSL_version(ssl_.get()) >= TLS1_3_VERSION);
  if (!error && may_get_hello && !hello_size_.accepts(input_))
    return boost::asio::error::message_size;
  return error;
}

// REQUIRES: input_ is empty, and keep_input() follows before another session runs on this thread.
Session::ErrorCode Session::receive(std::size_t wanted) {
  char* buffer = thread_buffers().input.data();
  const ssize_t count = ::recv(socket_, buffer, wanted, MSG_DONTWAIT);
  if (count < 0) return {errno, boost::system::system_category()};
  // Many clients omit close_notify. AMQP and HTTP detect truncation by their own framing.
  if (count == 0) return boost::asio::error::eof;
  input_ = {buffer, static_cast<std::size_t>(count)};
  return {};
}

void Session::keep_input() {
  std::string(input_).swap(kept_input_);
  input_ = kept_input_;
}

std::size_t Session::decrypt(std::span<char> room) {
  needs_input_ = false;
  if (failure_ || input_ended_) return 0;
  ERR_clear_error();
  std::size_t filled = 0, count = 0;
  while (filled < room.size() &&
         SSL_read_ex(ssl_.get(), room.data() + filled, room.size() - filled, &count) == 1)
    filled += count;
  if (filled == room.size()) return filled;
  const int status = SSL_get_error(ssl_.get(), 0);
  needs_input_ = status == SSL_ERROR_WANT_READ;
  input_ended_ = status == SSL_ERROR_ZERO_RETURN;
  if (!needs_input_ && !input_ended_) failure_ = take_error_code();
  return filled;
}

// It receives little more than fits into `room`, so the backlog of a blocked publisher stays in the
// kernel.
std::size_t Session::read(std::span<char> room, ErrorCode& error) {
  error = {};
  if (room.empty()) return 0;
  std::size_t filled = needs_input_ ? 0 : decrypt(room);
  ErrorCode received;
  if (needs_input_) {
    received = receive(std::clamp(room.size() - filled, record_bytes, max_receive_bytes));
    if (!received) filled += decrypt(room.subspan(filled));
  }
  keep_input();
  // A peer can provoke alerts without ever reading them.
  if (flush() && output_.size() > 2 * batch_bytes) failure_ = boost::asio::error::no_buffer_space;
  if (filled > 0) return filled;
  if (input_ended_) received = boost::asio::error::eof;
  error = failure_ ? failure_ : received ? received : boost::asio::error::would_block;
  return 0;
}

std::size_t Session::encrypt_batch(std::span<std::string_view>& pieces) {
  output_.swap(thread_buffers().output);
  output_.reserve(batch_capacity);
  ERR_clear_error();
  std::size_t total = 0;
  while (!pieces.empty() && total < batch_bytes && !failure_) {
    const std::string_view record = take_record(pieces);
    std::size_t count = 0;
    if (!record.empty() && SSL_write_ex(ssl_.get(), record.data(), record.size(), &count) != 1)
      failure_ = take_error_code();
    total += count;
  }
  return total;
}

Session::ErrorCode Session::flush() {
  if (output_.empty()) return {};
  const ssize_t sent = ::send(socket_, output_.data(), output_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
  if (sent < 0) return {errno, boost::system::system_category()};
  output_.erase(0, static_cast<std::size_t>(sent));
  if (!output_.empty()) return boost::asio::error::would_block;
  if (output_.capacity() >= batch_capacity) output_.swap(thread_buffers().output);
  std::string().swap(output_);
  return {};
}

// Bytes count only once the kernel has them, so a caller with nothing left to write may close.
std::size_t Session::write(std::span<std::string_view> pieces, ErrorCode& error) {
  error = failure_ ? failure_ : flush();
  std::size_t written = 0;
  while (!error && uncounted_bytes_ > 0 && !pieces.empty()) {
    const std::size_t count = take_front(pieces, uncounted_bytes_).size();
    uncounted_bytes_ -= count;
    written += count;
  }
  while (!error && !pieces.empty() && written < max_write_bytes) {
    uncounted_bytes_ = encrypt_batch(pieces);
    error = failure_ ? failure_ : flush();
    if (!error) written += std::exchange(uncounted_bytes_, 0);
  }
  if (written > 0) error = {};
  return written;
}

void Session::shut_down() {
  if (failure_ || (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0) return;
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
  flush();
}

std::size_t Session::undelivered_bytes(std::size_t in_kernel) const {
  return std::max(in_kernel + output_.size(), uncounted_bytes_) - uncounted_bytes_;
}

}  // namespace warren::tls
