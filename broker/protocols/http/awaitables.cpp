#include "broker/protocols/http/awaitables.h"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

namespace warren::http {

boost::asio::awaitable<void> await_resume_call(std::move_only_function<void(Resume)> start) {
  namespace asio = boost::asio;
  co_await asio::async_initiate<const asio::use_awaitable_t<>, void()>(
      [&start](auto handler) {
        const auto executor = asio::get_associated_executor(handler);
        start([executor, handler = std::move(handler)]() mutable {
          asio::post(executor, [handler = std::move(handler)]() mutable { std::move(handler)(); });
        });
      },
      asio::use_awaitable);
}

}  // namespace warren::http
