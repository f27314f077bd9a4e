#include "broker/federation/link_runner.h"

#include <fmt/format.h>

#include <random>
#include <utility>

#include "broker/runtime/log.h"
#include "broker/runtime/system_clock.h"
#include "broker/shovel/certificate_files.h"

namespace warren::federation {

namespace {

// A queue with a slow consumer can become full twice a second, and every message can be malformed.
bool is_warning_due(shovel::Clock::time_point& next) {
  constexpr std::chrono::minutes interval{10};
  if (shovel::Clock::now() < next) return false;
  next = shovel::Clock::now() + interval;
  return true;
}

const std::string& random_uri(const std::vector<std::string>& uris) {
  if (uris.size() == 1) return uris.front();
  std::random_device random;
  return uris[random() % uris.size()];
}

}  // namespace

std::string shown_uri(std::string_view uri) {
  const std::size_t scheme_end = uri.find("://");
  if (scheme_end == uri.npos || !amqp_client::parse_uri(uri)) return {};
  const std::string_view scheme = uri.substr(0, scheme_end + 3);
  std::string_view rest = uri.substr(scheme.size());
  rest = rest.substr(0, rest.find_first_of("?#"));
  if (const std::size_t at = rest.substr(0, rest.find('/')).rfind('@'); at != rest.npos)
    rest.remove_prefix(at + 1);
  return fmt::format("{}{}", scheme, rest);
}

bool may_show_password(std::string_view uri) {
  const auto parsed = amqp_client::parse_uri(uri);
  return !parsed || parsed->may_show_password;
}

shovel::Outcome<Route> choose_route(const std::vector<std::string>& uris, const std::string& vhost,
                                    const LinkContext& context) {
  if (uris.empty()) return shovel::fault("the upstream has no URI");
  const std::string& text = random_uri(uris);
  shovel::Outcome<amqp_client::Uri> upstream = amqp_client::parse_uri(text);
  if (upstream)
    upstream = shovel::with_files_in(context.certificate_directory, *std::move(upstream));
  if (!upstream) return shovel::fault("the upstream's URI: {}", upstream.error());
  if (!upstream->vhost) upstream->vhost = vhost;
  // The node's own passwords must never be sent to another host.
  if (amqp_client::Account& account = upstream->account;
      upstream->host.empty() && account.password.empty())
    account = account.user.empty() ? context.link_account(*upstream->vhost)
                                   : context.user_account(account.user);
  return Route{*std::move(upstream),
               {.account = context.link_account(vhost), .vhost = vhost},
               shown_uri(text)};
}

LinkRunner::LinkRunner(LinkSpec spec, LinkContext context)
    : spec_(std::move(spec)),
      context_(std::move(context)),
      stopped_(context_.executor),
      status_{.since_ms = runtime::wall_ms_now()} {}

boost::asio::awaitable<void> LinkRunner::run(Attempt attempt) {
  while (!is_stopping_) {
    // A frozen node makes each attempt last long, so the URI that has just failed is left out.
    std::vector<std::string> uris = spec_.upstream.uris;
    if (status_.state == LinkState::error)
      std::erase_if(uris, [this](const std::string& uri) { return shown_uri(uri) == status_.uri; });
    if (uris.empty()) uris = spec_.upstream.uris;
    shovel::Outcome<Route> route = choose_route(uris, spec_.vhost, context_);
    shovel::Outcome<> ended = shovel::without_value(route);
    if (route) {
      status_.uri = route->shown_uri;
      ended = co_await attempt(*std::move(route));
    }
    if (is_stopping_ || ended) continue;
    set_error(ended.error());
    co_await stopped_.wait(shovel::Clock::now() + spec_.upstream.reconnect_delay);
  }
}

void LinkRunner::stop() {
  is_stopping_ = true;
  stopped_.notify();
}

std::string LinkRunner::connection_name() const {
  return fmt::format("Federation link (upstream: {}, policy: {})", spec_.upstream_name,
                     spec_.policy);
}

void LinkRunner::set_running() {
  const bool was_blocked = status_.state == LinkState::blocked;
  if (enter(LinkState::running, {}) && !was_blocked) runtime::log_info("{} is running", label());
}

void LinkRunner::set_blocked(std::string reason) {
  if (enter(LinkState::blocked, std::move(reason)) && is_warning_due(next_blocked_warning_))
    runtime::log_warning("{} is blocked: {}", label(), status_.reason);
}

// With several URIs the reason can differ for each attempt, so only the first is a warning.
void LinkRunner::set_error(std::string reason) {
  const bool had_failed = status_.state == LinkState::error;
  status_.last_error = reason;
  status_.last_error_ms = runtime::wall_ms_now();
  status_.backlog.reset();
  if (!enter(LinkState::error, std::move(reason))) return;
  if (had_failed) return runtime::log_debug("{} has failed again: {}", label(), status_.reason);
  runtime::log_warning("{} is not moving messages, and keeps retrying: {}", label(),
                       status_.reason);
}

void LinkRunner::note_error(std::string text) {
  status_.last_error = std::move(text);
  status_.last_error_ms = runtime::wall_ms_now();
  if (is_warning_due(next_error_warning_))
    runtime::log_warning("{}: {}", label(), status_.last_error);
}

void LinkRunner::count_transferred(std::uint64_t messages) {
  if (messages == 0) return;
  status_.messages += messages;
  status_.last_message_ms = runtime::wall_ms_now();
  rate_.add(messages, shovel::Clock::now().time_since_epoch());
}

LinkStatus LinkRunner::status() const {
  LinkStatus status = status_;
  status.messages_per_minute = rate_.per_minute(shovel::Clock::now().time_since_epoch());
  return status;
}

bool LinkRunner::enter(LinkState state, std::string reason) {
  if (state == status_.state && reason == status_.reason) return false;
  if (std::exchange(status_.state, state) != state) status_.since_ms = runtime::wall_ms_now();
  status_.reason = std::move(reason);
  return true;
}

std::string LinkRunner::label() const {
  return fmt::format("the federation link of {} '{}' in vhost '{}' from upstream '{}'",
                     spec_.kind == LinkKind::exchange ? "exchange" : "queue", spec_.name,
                     spec_.vhost, spec_.upstream_name);
}

}  // namespace warren::federation
