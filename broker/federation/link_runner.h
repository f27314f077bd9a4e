// LinkRunner: what both kinds of link share. It chooses the URIs of each attempt, waits between
// attempts, keeps the status and logs its changes. A link owns one. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "broker/federation/link.h"
#include "broker/federation/recent_rate.h"
#include "broker/shovel/async_event.h"

namespace warren::federation {

// The two ends of one attempt.
struct Route {
  // Both have a vhost and an account, and are ready for the pool.
  amqp_client::Uri upstream, downstream;
  std::string shown_uri;  // the upstream's URI without its login, for `x-received-from`
};

// Picks one of `uris` at random. A URI without a vhost gets the downstream's `vhost`.
shovel::Outcome<Route> choose_route(const std::vector<std::string>& uris, const std::string& vhost,
                                    const LinkContext& context);

// The URI without its login and query, or empty if it is invalid.
std::string shown_uri(std::string_view uri);
// See Uri::may_show_password.
bool may_show_password(std::string_view uri);

class LinkRunner {
 public:
  // Connects, and transfers messages until it fails or the link is stopped. It releases its
  // channels before it returns. After a success, the next attempt starts without a delay.
  using Attempt = std::function<boost::asio::awaitable<shovel::Outcome<>>(Route)>;

  LinkRunner(LinkSpec spec, LinkContext context);

  // Repeats `attempt` until stop(). The caller keeps this object alive until it returns.
  boost::asio::awaitable<void> run(Attempt attempt);
  // Ends the wait between attempts. The link itself must abort the attempt that is under way.
  void stop();
  bool is_stopping() const { return is_stopping_; }

  const LinkSpec& spec() const { return spec_; }
  const LinkContext& context() const { return context_; }
  // "Federation link (upstream: U, policy: P)"
  std::string connection_name() const;

  // Messages can flow.
  void set_running();
  // The link is connected, but a full queue or an alarm stops its messages.
  void set_blocked(std::string reason);
  // run() calls it for a failed attempt. A link calls it for a failure that it retries itself.
  void set_error(std::string reason);
  // Records a problem that does not stop the link, such as a malformed header.
  void note_error(std::string text);
  void set_backlog(std::optional<std::uint64_t> messages) { status_.backlog = messages; }
  // Call it once for each batch.
  void count_transferred(std::uint64_t messages);
  LinkStatus status() const;

 private:
  // Returns true if the state or its reason has changed.
  bool enter(LinkState state, std::string reason);
  std::string label() const;

  const LinkSpec spec_;
  const LinkContext context_;
  shovel::AsyncEvent stopped_;
  LinkStatus status_;
  RecentRate rate_;
  shovel::Clock::time_point next_blocked_warning_, next_error_warning_;
  bool is_stopping_ = false;
};

}  // namespace warren::federation
