#include "broker/protocols/http/web/update_hub.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <utility>

#include "broker/base/utf8.h"
#include "broker/protocols/http/awaitables.h"
#include "broker/protocols/http/router.h"
#include "broker/protocols/http/server/body_stream.h"
#include "broker/protocols/http/server/request_memory.h"
#include "broker/runtime/reactor.h"
#include "broker/runtime/spawn.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

// Rates change every 5 s. The shortest pause limits the cost of frequent refreshes.
constexpr Milliseconds usual_pause{2500}, shortest_pause{100}, longest_pause{20000};
// After a request, a feed cools down for this many times as long as the request took. Only a new
// reader or a failover ends that early.
constexpr int cooldown_factor = 4;
// Each refresh asks every node, so a node with more open pages refreshes them less often.
constexpr std::size_t few_pages = 2;
// Elections follow when a node stops or returns, and pages should show them as they happen.
constexpr Milliseconds failover_pause{500}, failover_time{6000};
// A probe waits for 0.7 s, so a frozen node is reported within 1.7 s.
constexpr Milliseconds probe_period{1000};
constexpr std::size_t max_update_bytes = 1u << 20;

awaitable<void> pause_on(boost::asio::steady_timer& timer, BootTime duration) {
  timer.expires_after(duration);
  co_await timer.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
}

// Returns the response with its whole body in `text`, or an error.
awaitable<Response> whole_response(Context& context, const Request& request) {
  Response response = co_await route_as_user(context, request);
  if (response.text.empty() && !response.rest)
    response.text = as_utf8(boost::json::serialize(response.body));
  while (response.rest && response.text.size() <= max_update_bytes) {
    const auto piece = co_await response.rest->next(context.inspector);
    if (!piece) co_return error_response(503, "service_unavailable", "the listing was interrupted");
    response.text += piece->text;
    if (piece->last) break;
  }
  if (response.text.size() > max_update_bytes)
    co_return error_response(413, "payload_too_large",
                             "an update may have at most 1 MiB: use page_size or columns");
  co_return request.memory->try_reserve(response.text.size()) ? std::move(response)
                                                              : out_of_memory();
}

awaitable<std::shared_ptr<const Update>> make_update(Context& context, Request request) {
  const auto update = std::make_shared<Update>();
  request.memory = &update->memory.emplace(request.budget);
  Response response = co_await whole_response(context, request);
  update->status = response.status;
  update->body =
      response.text.empty() ? boost::json::serialize(response.body) : std::move(response.text);
  update->memory->set(update->body.size());
  co_return update;
}

// Two users see the same only if they have the same name, tags and source of permissions.
std::string feed_key(const auth::Identity& user, const std::string& path) {
  boost::json::array key(user.tags.begin(), user.tags.end());
  key.emplace_back(user.name);
  return fmt::format("{}{} {}", boost::json::serialize(key), fmt::ptr(user.authorizer.get()), path);
}

}  // namespace

struct UpdateHub::Feed {
  struct Reader {
    std::weak_ptr<Mailbox> mailbox;
    std::string id;
    std::uint64_t first_round = 0;
  };

  void refresh() {
    is_stale = true;
    timer.cancel();
  }

  void refresh_after_cooldown() {
    skips_pause = true;
    if (!is_cooling_down) timer.cancel();
  }

  bool has_readers() {
    std::erase_if(readers, [](const Reader& reader) { return reader.mailbox.expired(); });
    return !readers.empty();
  }

  void deliver(const std::shared_ptr<const Update>& update) {
    const std::size_t hash = std::hash<std::string>()(update->body) + update->status;
    const bool has_changed = std::exchange(last_hash, hash) != hash;
    for (const Reader& reader : readers) {
      const auto mailbox = reader.mailbox.lock();
      if (!mailbox || round < reader.first_round) continue;
      if (!has_changed && round > reader.first_round) continue;
      mailbox->updates[reader.id] = update;
      mailbox->wakeup.cancel();
    }
  }

  Request request;
  boost::asio::steady_timer timer;
  std::vector<Reader> readers = {};
  std::uint64_t round = 0;
  std::size_t last_hash = 0;
  bool is_stale = false, skips_pause = false, is_cooling_down = false;
};

// A page opens a new stream for each view, so the streams that it has closed must not count.
std::shared_ptr<Mailbox> UpdateHub::open(Context& context, const Request& request) {
  std::size_t of_user = 0;
  std::erase_if(mailboxes_, [&](const std::weak_ptr<Mailbox>& entry) {
    const auto other = entry.lock();
    if (!other) return true;
    const bool has_left = other->client_has_left();
    if (has_left) other->wakeup.cancel();
    if (!has_left && other->user == request.user.name) ++of_user;
    return has_left;
  });
  if (mailboxes_.size() >= max_streams || of_user >= max_per_user) return nullptr;
  auto mailbox = std::make_shared<Mailbox>(boost::asio::steady_timer(context.reactor->io()),
                                           request.user.name, request.client_has_left);
  mailboxes_.push_back(mailbox);
  if (!std::exchange(is_probing_, true))
    runtime::spawn(*context.reactor, "liveness probes", run_probes(context));
  return mailbox;
}

void UpdateHub::watch(Context& context, const std::shared_ptr<Mailbox>& mailbox,
                      const std::string& id, const std::string& path, Request request) {
  const std::string key = feed_key(request.user, path);
  if (const auto feed = feeds_[key].lock(); feed && feed->has_readers()) {
    feed->readers.push_back({mailbox, id, feed->round + 1});
    return feed->refresh();
  }
  const auto feed =
      std::make_shared<Feed>(std::move(request), boost::asio::steady_timer(context.reactor->io()));
  feed->readers.push_back({mailbox, id, 1});
  feeds_[key] = feed;
  runtime::spawn(*context.reactor, "update feed", run_feed(context, feed));
}

void UpdateHub::on_action_of(const std::string& user) {
  for (const auto& [key, entry] : feeds_)
    if (const auto feed = entry.lock(); feed && feed->request.user.name == user)
      feed->refresh_after_cooldown();
}

awaitable<void> UpdateHub::run_feed(Context& context, std::shared_ptr<Feed> feed) {
  boost::asio::steady_timer uninterrupted(context.reactor->io());
  while (feed->has_readers()) {
    const BootTime began = runtime::boot_now();
    feed->is_stale = feed->skips_pause = false;
    feed->is_cooling_down = true;
    ++feed->round;
    feed->deliver(co_await make_update(context, feed->request));
    const BootTime duration = runtime::boot_now() - began;
    const BootTime pause = pause_after(feed->request, duration);
    const BootTime cooldown =
        std::clamp<BootTime>(cooldown_factor * duration, shortest_pause, pause);
    const auto may_wait = [&feed] { return !feed->is_stale && feed->has_readers(); };
    co_await pause_on(uninterrupted, shortest_pause);
    if (may_wait()) co_await pause_on(feed->timer, cooldown - shortest_pause);
    feed->is_cooling_down = false;
    if (may_wait() && !feed->skips_pause) co_await pause_on(feed->timer, pause - cooldown);
  }
}

// An expensive request, such as a sort of very many queues, is repeated less often.
BootTime UpdateHub::pause_after(const Request& request, BootTime duration) const {
  if (runtime::boot_now() < failover_until_) return failover_pause;
  const bool reads_everything = request.path == std::vector<std::string>{"warren", "problems"};
  Milliseconds pause = usual_pause * (reads_everything ? 2 : 1);
  if (mailboxes_.size() > few_pages) pause *= reads_everything ? 3 : 2;
  return std::clamp<BootTime>(cooldown_factor * duration, pause, longest_pause);
}

// Rounds overlap, so that one frozen node does not delay the detection of a second.
awaitable<void> UpdateHub::run_probes(Context& context) {
  boost::asio::steady_timer timer(context.reactor->io());
  while (!mailboxes_.empty()) {
    runtime::spawn(*context.reactor, "liveness probe", probe(context, ++started_round_));
    co_await pause_on(timer, probe_period);
    std::erase_if(mailboxes_, [](const auto& mailbox) { return mailbox.expired(); });
    std::erase_if(feeds_, [](const auto& entry) {
      const auto feed = entry.second.lock();
      if (feed && feed->has_readers()) return false;
      if (feed) feed->refresh();  // ends its coroutine
      return true;
    });
  }
  is_probing_ = false;
  reported_round_ = started_round_;
  liveness_.clear();
}

awaitable<void> UpdateHub::probe(Context& context, std::uint64_t round) {
  boost::json::array rows;
  for (const auto& member : co_await collect<inspect::Liveness>(context.inspector, ""))
    rows.push_back(boost::json::object{{"name", member.node}, {"running", member.running}});
  if (round <= reported_round_) co_return;
  reported_round_ = round;
  const std::string before = std::exchange(liveness_, as_utf8(boost::json::serialize(rows)));
  if (before == liveness_) co_return;
  for (const auto& entry : mailboxes_)
    if (const auto mailbox = entry.lock()) mailbox->wakeup.cancel();
  if (before.empty()) co_return;
  failover_until_ = runtime::boot_now() + failover_time;
  for (const auto& [key, entry] : feeds_)
    if (const auto feed = entry.lock()) feed->refresh();
}

}  // namespace warren::http
