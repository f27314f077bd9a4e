// UpdateHub: produces the events of all update streams. A feed repeats one GET of one user, and
// passes changed responses to every stream that watches it. Feeds run independently, so a slow one
// delays no other. Nothing runs while no stream is open. Owned by ApiState; the server's reactor.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/base/clock.h"
#include "broker/protocols/http/context.h"
#include "broker/protocols/http/request.h"
#include "broker/protocols/http/server/request_budget.h"

namespace warren::http {

// One response of a feed.
struct Update {
  unsigned status = 0;
  std::string body;  // JSON, on one line
  std::optional<Reservation> memory;
};

// What one stream has yet to send. A newer update replaces an older one, which bounds the memory of
// a slow reader.
struct Mailbox {
  boost::asio::steady_timer wakeup;  // cancelled when something arrives
  std::string user;
  std::function<bool()> client_has_left;
  std::map<std::string, std::shared_ptr<const Update>> updates = {};  // by the client's id
};

class UpdateHub {
 public:
  // Less than half of the server's connections.
  static constexpr std::size_t max_streams = 100, max_per_user = 32;

  // Returns null at a limit. The stream ends when its mailbox is destroyed.
  std::shared_ptr<Mailbox> open(Context& context, const Request& request);
  // `request` is the parsed `path`, with its user. The first update is always a new response.
  void watch(Context& context, const std::shared_ptr<Mailbox>& mailbox, const std::string& id,
             const std::string& path, Request request);
  // Makes the user's feeds repeat their requests as soon as their cost allows.
  void on_action_of(const std::string& user);
  // Which members are running, as JSON. Empty until the first probe has ended.
  const std::string& liveness() const { return liveness_; }

 private:
  struct Feed;

  boost::asio::awaitable<void> run_feed(Context& context, std::shared_ptr<Feed> feed);
  boost::asio::awaitable<void> run_probes(Context& context);
  boost::asio::awaitable<void> probe(Context& context, std::uint64_t round);
  BootTime pause_after(const Request& request, BootTime duration) const;

  std::vector<std::weak_ptr<Mailbox>> mailboxes_;
  std::map<std::string, std::weak_ptr<Feed>> feeds_;  // by user and path
  bool is_probing_ = false;
  std::uint64_t started_round_ = 0, reported_round_ = 0;
  std::string liveness_;
  BootTime failover_until_{0};
};

}  // namespace warren::http
