#include "broker/runtime/spare_port.h"

#include <fmt/format.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/local/stream_protocol.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "broker/runtime/spawn.h"

namespace warren::runtime {

namespace {

namespace asio = boost::asio;
using Local = asio::local::stream_protocol;

constexpr int patience_ms = 2000;

Local::endpoint meeting_place(std::uint16_t port) {
  return {fmt::format("{}warren-spare-port-{}", '\0', port)};
}

bool may_ask(Local::socket& asker) {
  ucred who{};
  socklen_t size = sizeof who;
  return ::getsockopt(asker.native_handle(), SOL_SOCKET, SO_PEERCRED, &who, &size) == 0 &&
         (who.uid == 0 || who.uid == ::geteuid());
}

// The end of the asker's connection tells it that the port is free.
asio::awaitable<void> await_asker(Local::acceptor acceptor, Task give_up) {
  for (;;) {
    auto [error, asker] = co_await acceptor.async_accept(asio::as_tuple(asio::use_awaitable));
    if (error) co_return;
    if (!may_ask(asker)) continue;
    acceptor.close(error);
    co_return give_up();
  }
}

}  // namespace

void offer_spare_port(Reactor& reactor, std::uint16_t port, Task give_up) {
  Local::acceptor acceptor(reactor.io());
  boost::system::error_code error;
  acceptor.open(Local(), error);
  if (!error) acceptor.bind(meeting_place(port), error);
  if (!error) acceptor.listen(1, error);
  if (!error) spawn(reactor, "spare port", await_asker(std::move(acceptor), std::move(give_up)));
}

void reclaim_port(std::uint16_t port) {
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) return;
  const Local::endpoint place = meeting_place(port);
  if (pollfd ended{socket, POLLIN, 0};
      ::connect(socket, place.data(), static_cast<socklen_t>(place.size())) == 0)
    ::poll(&ended, 1, patience_ms);
  ::close(socket);
}

}  // namespace warren::runtime
