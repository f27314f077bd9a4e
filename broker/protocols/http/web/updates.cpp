// /api/warren/updates: the changing responses of several GET requests, as server-sent events.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <cctype>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "broker/catalog/account_ids.h"
#include "broker/protocols/http/api_state.h"
#include "broker/protocols/http/login.h"
#include "broker/protocols/http/routes.h"
#include "broker/protocols/http/server/body_stream.h"
#include "broker/protocols/http/web/browser_rules.h"
#include "broker/runtime/system_clock.h"

namespace warren::http {

namespace {

using boost::asio::awaitable;

constexpr std::size_t max_watches = 16, max_watch_id = 32;
constexpr Milliseconds ping_after{2000};
// A back end other than the catalog may have to ask a server.
constexpr Milliseconds external_login_period{30000};

std::string server_event(std::string_view name, std::string_view data) {
  return fmt::format("event: {}\ndata: {}\n\n", name, data);
}

class UpdateStream final : public BodyStream {
 public:
  UpdateStream(Context& context, Request request, std::shared_ptr<Mailbox> mailbox)
      : context_(context), request_(std::move(request)), mailbox_(std::move(mailbox)) {}

  awaitable<std::optional<Piece>> next(inspect::Inspector&) override {
    if (mailbox_->updates.empty() && !has_new_liveness()) {
      mailbox_->wakeup.expires_after(ping_after);
      co_await mailbox_->wakeup.async_wait(boost::asio::as_tuple(boost::asio::use_awaitable));
    }
    if (request_.client_has_left()) co_return std::nullopt;
    if (const std::string_view reason = co_await reason_to_end(); !reason.empty())
      co_return Piece{server_event("end", fmt::format(R"({{"error":"{}"}})", reason)), true};
    co_return Piece{take_events()};
  }
  std::size_t held_bytes() const override { return 0; }  // each update has its own reservation
  bool is_endless() const override { return true; }

 private:
  bool has_new_liveness() const {
    return request_.is_monitor() && sent_liveness_ != context_.state->updates.liveness();
  }

  // Empty while the login is valid and has the same tags.
  awaitable<std::string_view> reason_to_end() {
    const auth::Identity& user = request_.user;
    if (user.expires_at_ms.value_or(UINT64_MAX) <= runtime::wall_ms_now())
      co_return "session_ended";
    if (user.verified_at &&
        !catalog::is_same_user(*context_.catalog(), user.name, *user.verified_at))
      co_return "session_ended";
    const bool is_external = user.authorizer || !user.verified_at;
    if (is_external && runtime::boot_now() < logged_in_at_ + external_login_period)
      co_return uses_session(request_) && !find_session(context_, request_) ? "session_ended" : "";
    logged_in_at_ = runtime::boot_now();
    const LoginResult current = co_await log_in(context_, request_, Counted::no);
    if (!current) co_return current.error().status == 503 ? "changed" : "session_ended";
    co_return current->tags == user.tags ? "" : "changed";
  }

  std::string take_events() {
    std::string text;
    if (has_new_liveness()) {
      sent_liveness_ = context_.state->updates.liveness();
      text = server_event("liveness", sent_liveness_);
    }
    for (const auto& [id, update] : std::exchange(mailbox_->updates, {}))
      text += server_event("update", fmt::format(R"({{"id":"{}","status":{},"body":{}}})", id,
                                                 update->status, update->body));
    if (!text.empty()) return text;
    return server_event("ping", fmt::format(R"({{"time":{}}})", runtime::wall_ms_now()));
  }

  Context& context_;
  const Request request_;
  const std::shared_ptr<Mailbox> mailbox_;
  BootTime logged_in_at_ = runtime::boot_now();
  std::string sent_liveness_;
};

bool is_watch_id(const std::string& id) {
  const auto is_allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_'; };
  return !id.empty() && id.size() <= max_watch_id && std::ranges::all_of(id, is_allowed);
}

// Returns nothing if the path is malformed, has an effect, or is an export or this stream.
std::optional<Request> watched_request(const Request& stream, const std::string& path) {
  std::optional<Request> watched = parse_target("/api/" + path);
  if (!watched || watched->path.empty() || watched->path == stream.path) return std::nullopt;
  watched->method = "GET";
  const std::string& resource = watched->path[0];
  if (may_change_state(*watched) || resource == "definitions" || resource == "all-configuration")
    return std::nullopt;
  watched->user = stream.user;
  watched->budget = stream.budget;
  return watched;
}

awaitable<Response> get_updates(Context& context, Request request) {
  if (request.query.size() > max_watches)
    co_return bad_request(fmt::format("a stream can watch at most {} paths", max_watches));
  std::map<std::string, Request> watches;
  for (const auto& [id, path] : request.query) {
    if (!is_watch_id(id))
      co_return bad_request("an id must have 1 to 32 letters, digits or underscores");
    auto watched = watched_request(request, path);
    if (!watched) co_return bad_request(fmt::format("the path '{}' cannot be watched", path));
    watches.emplace(id, *std::move(watched));
  }
  UpdateHub& hub = context.state->updates;
  const std::shared_ptr<Mailbox> mailbox = hub.open(context, request);
  if (!mailbox)
    co_return error_response(
        503, "service_unavailable",
        fmt::format(
            "a node serves at most {} update streams, and {} for one user: close some pages",
            UpdateHub::max_streams, UpdateHub::max_per_user));
  for (auto& [id, watched] : watches)
    hub.watch(context, mailbox, id, request.query.at(id), std::move(watched));
  // The second header stops nginx from buffering the events.
  co_return Response{
      .headers = {{"Content-Type", "text/event-stream"}, {"X-Accel-Buffering", "no"}},
      .text = "retry: 1000\n\n",
      .rest = std::make_shared<UpdateStream>(context, std::move(request), mailbox)};
}

}  // namespace

std::span<const Route> update_routes() {
  static constexpr auto routes = std::to_array<Route>({
      {"GET", "warren/updates", get_updates, Access::login},
  });
  return routes;
}

}  // namespace warren::http
