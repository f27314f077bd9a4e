#include "tests/cluster/line_protocol/slow_backend.h"

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <utility>

namespace warren::line {

void SlowBackend::authenticate(const auth::Credentials& credentials, const net::ConnectionInfo&,
                               auth::LoginCallback done) {
  Result<auth::Identity> user = fail(ReplyCode::access_refused, "not in the directory");
  if (credentials.password == "directory") {
    auth::Authorizer* authorizer = this;
    user = auth::Identity{credentials.user, {"management"}, {shared_from_this(), authorizer}};
  }
  // The login of this user outlasts any test.
  const Milliseconds delay(credentials.user == "unreachable" ? 600'000 : 100);
  after(delay, [user, done = std::move(done)] { done(user); });
}

void SlowBackend::check(const auth::AccessRequest& request,
                        std::function<void(auth::Decision)> done) {
  const bool allowed = !request.vhost.contains("forbidden") && !request.name.contains("forbidden");
  after(Milliseconds(10), [allowed, done = std::move(done)] { done(auth::decision_of(allowed)); });
}

void SlowBackend::after(Milliseconds delay, std::function<void()> reply) {
  thread_.post([this, delay, reply = std::move(reply)] {
    const auto timer = std::make_shared<boost::asio::steady_timer>(thread_.io(), delay);
    timer->async_wait([timer, reply](boost::system::error_code) { reply(); });
  });
}

}  // namespace warren::line
