// Bell: lets one coroutine sleep until something has happened. It looks at its state, then waits:
// on one thread no ring is lost between the two.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <chrono>

namespace warren::shovel {

namespace asio = boost::asio;
using Clock = std::chrono::steady_clock;

class Bell {
 public:
  explicit Bell(const asio::any_io_executor& executor) : timer_(executor) {}

  asio::any_io_executor executor() { return timer_.get_executor(); }
  void ring() { timer_.cancel(); }
  asio::awaitable<void> wait(Clock::time_point until) {
    boost::system::error_code rung;
    timer_.expires_at(until);
    co_await timer_.async_wait(asio::redirect_error(asio::use_awaitable, rung));
  }

 private:
  asio::steady_timer timer_;
};

}  // namespace warren::shovel
