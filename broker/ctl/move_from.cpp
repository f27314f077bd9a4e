#include "broker/ctl/move_from.h"

#include <fmt/format.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "broker/ctl/options.h"
#include "broker/shovel/move.h"

namespace warren::ctl {

namespace {

using Clock = std::chrono::steady_clock;
using shovel::Outcome;

constexpr std::chrono::minutes request_timeout{10};  // an export of many queues is slow
constexpr std::uint16_t http_above_amqp = 10000;

volatile std::sig_atomic_t interrupted = 0;

// A second signal ends the program at once.
void on_signal(int number) {
  interrupted = 1;
  std::signal(number, SIG_DFL);
}

shovel::Api api_at(const std::string& whose, const Target& place) {
  return {fmt::format("the {}'s HTTP API", whose),
          {place.user, place.password},
          [place](const shovel::Account& account,
                  const shovel::Api::Request& request) -> Outcome<shovel::Api::Answer> {
            Target target = place;
            target.user = account.user;
            target.password = account.password;
            auto reply = ask(target, {request.method, request.path, request.body}, request_timeout);
            if (!reply) return std::unexpected(reply.error());
            return shovel::Api::Answer{reply->status, std::move(reply->body),
                                       std::move(reply->warnings)};
          }};
}

// A terminal has one line that is drawn again. A log gets a line every few seconds.
class Bar {
 public:
  void draw(const shovel::Progress& progress) {
    if (progress.moved == shown_ || (!is_terminal_ && Clock::now() < next_line_)) return;
    shown_ = progress.moved;
    next_line_ = Clock::now() + std::chrono::seconds(2);
    constexpr std::uint64_t width = 30;
    const std::uint64_t all = progress.moved + progress.waiting;
    fmt::print("{}[{:<{}}] {:3}%  {} of {} messages{}", is_terminal_ ? "\r" : "",
               std::string(width * progress.moved / all, '#'), width, 100 * progress.moved / all,
               progress.moved, all, is_terminal_ ? "\033[K" : "\n");
    std::fflush(stdout);
  }

  void line(std::FILE* out, const std::string& text) const {
    if (is_terminal_) fmt::print("\r\033[K");
    std::fflush(stdout);
    fmt::print(out, "{}\n", text);
    std::fflush(out);
  }

 private:
  const bool is_terminal_ = isatty(STDOUT_FILENO) != 0;
  std::uint64_t shown_ = 0;
  Clock::time_point next_line_;
};

Outcome<shovel::MovePlan> plan_of(const Options& options) {
  const Target& destination = options.target;
  const std::int64_t window = options.number("--window", 1000);
  if (window < 1 || window > 65535) return shovel::fault("--window is from 1 to 65535");
  Outcome<shovel::Uri> from = shovel::parse_uri(options.argument(0));
  if (!from) return shovel::fault("the source: {}", from.error());
  if (from->host.empty()) from->host = "localhost";
  if (from->account.user.empty()) from->account = {"guest", "guest"};
  const auto http = shovel::parse_uri(options.value("--http").value_or("http://"), "http");
  if (!http) return shovel::fault("--http: {}", http.error());
  Outcome<shovel::Uri> to = shovel::parse_uri(options.value("--to").value_or("amqp://"));
  if (!to) return shovel::fault("--to: {}", to.error());
  if (to->host.empty()) to->host = destination.host;
  const shovel::Account& account = http->account.user.empty() ? from->account : http->account;
  const int amqp_port =
      from->port != 0 && !options.value("--http") ? from->port : shovel::amqp_port;
  Target source;
  source.host = http->host.empty() ? from->host : http->host;
  source.port =
      http->port != 0 ? http->port : static_cast<std::uint16_t>(amqp_port + http_above_amqp);
  source.user = account.user;
  source.password = account.password;
  return shovel::MovePlan{.from = *from,
                          .to = *to,
                          .source = api_at("source", source),
                          .destination = api_at("destination", destination),
                          .window = static_cast<std::uint16_t>(window),
                          .whole_ttl = options.has("--whole-ttl"),
                          .waits = !options.has("--no-wait")};
}

int move_from(const Options& options) {
  Outcome<shovel::MovePlan> plan = plan_of(options);
  if (!plan) return report_usage(plan.error());
  Bar bar;
  plan->say = [&](const std::string& text) { bar.line(stdout, text); };
  plan->warn = [&](const std::string& text) { bar.line(stderr, "Warning: " + text); };
  plan->report = [&](const shovel::Progress& progress) {
    if (!options.quiet) bar.draw(progress);
    return interrupted == 0;
  };
  std::signal(SIGINT, on_signal);
  std::signal(SIGTERM, on_signal);
  const Outcome<shovel::Moved> moved = shovel::move_house(*std::move(plan));
  if (moved && *moved != shovel::Moved::stopped)
    return *moved == shovel::Moved::all ? exit_ok : exit_data;
  bar.line(stderr, fmt::format("{}\nNothing is lost. The same command goes on from here.",
                               moved ? "Stopped." : "Error:\n" + moved.error()));
  return moved ? exit_timeout : exit_unavailable;
}

constexpr Verb verbs[] = {
    {"move_from", "Brings the definitions and messages of a running RabbitMQ or Warren",
     "[--http URL] [--to URI] [--window N] [--whole-ttl] [--no-wait] URI", 1, 1, move_from},
};

}  // namespace

std::span<const Verb> move_verbs() {
  return verbs;
}

}  // namespace warren::ctl
