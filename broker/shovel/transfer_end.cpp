#include "broker/shovel/transfer_end.h"

namespace warren::shovel {

using amqp_client::BasicConnection;

asio::awaitable<Outcome<>> TransferEnd::open(Uri uri, ConnectInProcess connect_in_process) {
  prepare(uri);
  co_await connect(uri, std::move(connect_in_process));
  const Outcome<> opened = co_await reopen();
  if (opened) co_return opened;
  close(opened.error());
  co_return std::unexpected(uri.connection_error(opened.error()));
}

asio::awaitable<void> TransferEnd::connect(Uri uri, ConnectInProcess connect_in_process) {
  if (!uri.host.empty())
    connection().open(uri);
  else if (auto socket = connect_in_process(event_->executor()))
    connection().open(uri, *std::move(socket));
  else
    close(socket.error().text);
  co_await wait_while(BasicConnection::State::opening);
}

asio::awaitable<void> TransferEnd::wait_while(BasicConnection::State state) {
  const auto deadline = Clock::now() + reply_timeout;
  while (connection().state() == state && Clock::now() < deadline)
    co_await event_->wait(deadline);
  if (connection().state() == state) time_out();
}

asio::awaitable<void> TransferEnd::disconnect() {
  if (co_await reopen() && is_connected()) {
    connection().begin_close();
    resume();
    co_await wait_while(BasicConnection::State::closing);
  }
  close("closed");
}

void TransferEnd::close(const std::string& reason) {
  if (is_connected()) inbox_.error = reason;
  inbox_.code = 0;
  release();
  event_->notify();
}

void TransferEnd::time_out() {
  close(fmt::format("no answer in {} s", reply_timeout.count()));
}

std::size_t TransferEnd::piece_bytes(const Body& body) {
  // A body of this size is in a file only when memory is scarce. Small frames then keep the buffers
  // at both ends of the connection small.
  constexpr std::size_t small_body_bytes = 4u << 20, scarce_write_bytes = 8000;
  const bool is_scarce = body.bytes_in_memory() == 0 && body.size() < small_body_bytes;
  return is_scarce ? scarce_write_bytes : write_bytes;
}

}  // namespace warren::shovel
