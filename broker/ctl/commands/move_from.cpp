#include "broker/ctl/commands/move_from.h"

#include <fmt/format.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <future>
#include <ranges>
#include <thread>

#include "broker/amqp_client/uri.h"
#include "broker/base/printable.h"
#include "broker/config/sources/secret_files.h"
#include "broker/ctl/commands/move_folder.h"
#include "broker/ctl/kafka/kafka_source.h"
#include "broker/ctl/options.h"
#include "broker/migration/kafka/migrate_kafka.h"
#include "broker/migration/migrate.h"
#include "broker/migration/mqtt/retained_copy.h"

namespace warren::ctl {

namespace {

using Clock = std::chrono::steady_clock;
using shovel::Outcome;

constexpr std::uint16_t http_above_amqp = 10000;
constexpr std::int64_t usual_grace_s = 6;  // client libraries reconnect after 5 s by default

constexpr std::chrono::seconds request_timeout_after_signal{10};
constexpr std::time_t orderly_stop_s = 30;

std::atomic<std::time_t> interrupted_at = 0;

// A further signal terminates the process, but only once it has had time to save its messages.
void on_signal(int number) {
  const std::time_t now = std::time(nullptr);
  if (interrupted_at == 0) interrupted_at = now;
  if (now < interrupted_at + orderly_stop_s || number == SIGHUP) return;
  std::signal(number, SIG_DFL);
  std::raise(number);
}

void stop_on_signals() {
  for (const int number : {SIGINT, SIGTERM, SIGQUIT, SIGUSR1, SIGUSR2, SIGALRM, SIGXCPU})
    std::signal(number, on_signal);
  // Under nohup, the migration continues.
  if (std::signal(SIGHUP, on_signal) == SIG_IGN) std::signal(SIGHUP, SIG_IGN);
  for (const int number : {SIGPIPE, SIGXFSZ})
    std::signal(number, SIG_IGN);
}

// Unlike fmt::print(), it does not fail when the terminal is gone.
void print_if_possible(std::FILE* out, const std::string& text) {
  std::fputs(text.c_str(), out);
  std::fflush(out);
}

// A frozen broker must not keep a signal from stopping the migration.
Outcome<Reply> ask_interruptibly(const Target& target, Call call, std::chrono::seconds timeout) {
  std::packaged_task request(
      [target, call = std::move(call), timeout] { return ask(target, call, timeout); });
  auto reply = request.get_future();
  std::thread thread(std::move(request));
  while (interrupted_at == 0 &&
         reply.wait_for(std::chrono::seconds(1)) != std::future_status::ready) {
  }
  if (reply.wait_for(request_timeout_after_signal) != std::future_status::ready) {
    thread.detach();
    return shovel::fault("{}: {}", target.text(), too_late);
  }
  thread.join();
  return reply.get();
}

// How errors name a broker's HTTP API, and what they advise if it cannot be reached.
struct ApiTexts {
  const char *name, *remedy, *tls_remedy;
};
constexpr ApiTexts source_texts{
    "the source's HTTP API",
    "Check that the source is running, and give the address of that API with --http",
    "Check its port in --http, and the parameter cacertfile in the source's URI"};
constexpr ApiTexts destination_texts{
    "the destination's HTTP API",
    "Check that the destination is running, and give the address of that API with --node",
    "Check its port in --node, and --cacertfile, --server-name and --certfile"};

// A broker has an overview, unless it refuses the login or is failing.
bool is_from_another_service(const std::string& path, const Reply& reply) {
  return path == "/api/overview" && reply.status != 401 && reply.status < 500 &&
         (reply.status == 404 || !reply.body.is_object());
}

// `prefix` is the part of the path before /api/, and may be empty.
migration::Api api_at(const ApiTexts& texts, const Target& place, const std::string& prefix = "") {
  return {
      texts.name,
      {place.user, place.password},
      [texts, place, prefix](
          const amqp_client::Account& account,
          const migration::Api::Request& request) -> Outcome<migration::Api::Response> {
        Target target = place;
        target.user = account.user;
        target.password = account.password;
        auto reply = ask_interruptibly(
            target, {request.method, prefix + request.path, request.body}, request.timeout);
        if (!reply)
          return shovel::fault("{}. {}", reply.error(),
                               reply.error().contains(": TLS") ? texts.tls_remedy : texts.remedy);
        if (is_from_another_service(request.path, *reply))
          return shovel::fault("{}{}{} returns status {} and no broker's overview. {}",
                               target.text(), prefix, request.path, reply->status, texts.remedy);
        return migration::Api::Response{reply->status, std::move(reply->body),
                                        std::move(reply->warnings), std::move(reply->bytes)};
      }};
}

// Returns RabbitMQ's management.path_prefix, or a proxy's prefix. The URL may end in /api.
std::string prefix_of(const amqp_client::Uri& url) {
  const std::string path = url.vhost.value_or("");
  std::string prefix;
  for (const auto segment : std::views::split(path, '/'))
    if (!segment.empty()) prefix += "/" + amqp_client::escaped({segment.begin(), segment.end()});
  if (prefix.ends_with("/api")) prefix.resize(prefix.size() - std::string_view("/api").size());
  return prefix;
}

// The progress bar. On a terminal it redraws one line; otherwise it prints a line every 2 seconds.
class Bar {
 public:
  explicit Bar(const char* unit) : unit_(unit) {}

  void draw(const migration::Progress& progress) {
    if (progress.moved == 0) return;
    if (progress.moved == shown_ || (!is_terminal_ && Clock::now() < next_line_)) return;
    shown_ = progress.moved;
    next_line_ = Clock::now() + std::chrono::seconds(2);
    constexpr std::uint64_t width = 30;
    const std::uint64_t all = progress.moved + progress.waiting;
    print_if_possible(stdout,
                      fmt::format("{}[{:<{}}] {:3}%  {} of {} {}{}", is_terminal_ ? "\r" : "",
                                  std::string(width * progress.moved / all, '#'), width,
                                  100 * progress.moved / all, progress.moved, all, unit_,
                                  is_terminal_ ? "\033[K" : "\n"));
  }

  void line(std::FILE* out, const std::string& text) const {
    if (is_terminal_) print_if_possible(stdout, "\r\033[K");
    print_if_possible(out, printable(text) + "\n");
  }

 private:
  const char* const unit_;
  const bool is_terminal_ = isatty(STDOUT_FILENO) != 0;
  std::uint64_t shown_ = 0;
  Clock::time_point next_line_;
};

// Parts that the URL of --http omits are taken from the AMQP URI.
Target source_api(const amqp_client::Uri& from, const amqp_client::Uri& http, bool http_is_given) {
  const amqp_client::Account& account = http.account.user.empty() ? from.account : http.account;
  const int amqp_port = (http_is_given ? http : from).port_or_default();
  return {
      .host = http.host.empty() ? from.host : http.host,
      .port = http.port != 0 ? http.port : static_cast<std::uint16_t>(amqp_port + http_above_amqp),
      .user = account.user,
      .password = account.password,
      .tls = from.tls && http.tls == tls::ClientOptions() ? from.tls : http.tls};
}

Outcome<migration::Reading> reading_of(const Options& options) {
  const auto protocol = options.value("--read-as");
  if (!protocol) return migration::Reading::all_protocols;
  if (protocol == "amqp091") return migration::Reading::amqp091;
  if (protocol == "amqp10") return migration::Reading::amqp10;
  return shovel::fault("--read-as must be amqp091 or amqp10");
}

// Parts that the URI of --mqtt omits are taken from the AMQP URI.
Outcome<amqp_client::Uri> source_mqtt(const Options& options, const amqp_client::Uri& from) {
  Outcome<amqp_client::Uri> mqtt = amqp_client::parse_uri(
      amqp_client::with_escaped_password(
          options.value("--mqtt").value_or(from.tls ? "mqtts://" : "mqtt://")),
      "mqtt");
  if (!mqtt) return shovel::fault("--mqtt: {}", mqtt.error());
  if (mqtt->host.empty()) mqtt->host = from.host;
  if (mqtt->account.user.empty()) mqtt->account = from.account;
  if (from.tls && mqtt->tls == tls::ClientOptions()) mqtt->tls = from.tls;
  return mqtt;
}

Outcome<std::vector<std::string>> retained_topics_of(const Options& options) {
  std::vector<std::string> topics;
  const auto path = options.value("--retained-topics");
  if (!path) return topics;
  std::ifstream file(*path);
  for (std::string topic; std::getline(file, topic);) {
    if (topic.ends_with('\r')) topic.pop_back();
    if (!migration::is_topic_name(topic) && !topic.empty())
      return shovel::fault("--retained-topics: '{}' is not the name of a topic", topic);
    if (!topic.empty()) topics.push_back(topic);
  }
  if (!file.eof()) return shovel::fault("--retained-topics: {} cannot be read", *path);
  return topics;
}

Outcome<migration::Plan> plan_of(const Options& options, std::chrono::seconds grace) {
  const Target& destination = options.target;
  const std::int64_t window = options.number("--window", 1000);
  if (window < 1 || window > 65535) return shovel::fault("--window must be between 1 and 65535");
  const std::int64_t stream_port = options.number("--stream-port", 0);
  if (options.value("--stream-port") && (stream_port < 1 || stream_port > 65535))
    return shovel::fault("--stream-port must be between 1 and 65535");
  Outcome<amqp_client::Uri> from =
      amqp_client::parse_uri(amqp_client::with_escaped_password(options.argument(0)));
  if (!from) return shovel::fault("the source: {}", from.error());
  if (from->host.empty()) from->host = "localhost";
  if (from->account.user.empty()) from->account = {"guest", "guest"};
  if (const auto file = options.value("--source-password-file")) {
    const auto password = config::read_value_file(*file);
    if (!password) return shovel::fault("--source-password-file: {}", password.error());
    from->account.password = *password;
  }
  const auto http = amqp_client::parse_uri(
      amqp_client::with_escaped_password(
          options.value("--http").value_or(from->tls ? "https://" : "http://")),
      "http");
  if (!http) return shovel::fault("--http: {}", http.error());
  Outcome<amqp_client::Uri> to = amqp_client::parse_uri(options.value("--to").value_or("amqp://"));
  if (!to) return shovel::fault("--to: {}", to.error());
  if (to->host.empty()) to->host = destination.host;
  if (destination.tls && (!options.value("--to") || to->tls == tls::ClientOptions()))
    to->tls = destination.tls;
  const auto reading = reading_of(options);
  if (!reading) return std::unexpected(reading.error());
  const auto mqtt = source_mqtt(options, *from);
  if (!mqtt) return std::unexpected(mqtt.error());
  auto topics = retained_topics_of(options);
  if (!topics) return std::unexpected(topics.error());
  migration::Folder save_to = move_folder(options.value("--save-to"));
  if (options.value("--save-to") && !save_to.is_writable)
    return shovel::fault("--save-to: no file can be created in '{}'", save_to.path);
  const Target source = source_api(*from, *http, options.value("--http").has_value());
  return migration::Plan{.from = *from,
                         .to = *to,
                         .source = api_at(source_texts, source, prefix_of(*http)),
                         .destination = api_at(destination_texts, destination),
                         .window = static_cast<std::uint16_t>(window),
                         .reading = *reading,
                         .mqtt = *mqtt,
                         .stream_port = static_cast<std::uint16_t>(stream_port),
                         .retained_topics = *std::move(topics),
                         .has_topics_file = options.value("--retained-topics").has_value(),
                         .waits = !options.has("--no-wait"),
                         .reconnect_grace = grace,
                         .is_dry_run = options.has("--dry-run"),
                         .is_forced = options.has("--force"),
                         .allows_degraded = options.has("--allow-degraded"),
                         .save_to = std::move(save_to)};
}

template <typename Plan>
int run_migration(const Options& options, Outcome<Plan> plan, auto migrate, Bar bar) {
  if (!plan) return report_usage(plan.error());
  plan->inform = [&](const std::string& text) { bar.line(stdout, text); };
  plan->warn = [&](const std::string& text) { bar.line(stderr, "Warning: " + text); };
  bool is_stopping = false;
  plan->report = [&](const migration::Progress& progress) {
    if (!options.quiet) bar.draw(progress);
    if (interrupted_at != 0 && !std::exchange(is_stopping, true))
      bar.line(stderr, "Stopping once the messages in transit are safe ...");
    return !is_stopping;
  };
  const bool is_dry_run = plan->is_dry_run;
  if (!is_dry_run) stop_on_signals();
  const Outcome<migration::Completion> moved = migrate(*std::move(plan));
  if (moved && *moved != migration::Completion::stopped)
    return *moved == migration::Completion::all ? exit_ok : exit_data;
  bar.line(stderr, moved ? "Stopped." : "Error:");
  if (!moved) bar.line(stderr, moved.error());
  if (!is_dry_run)
    bar.line(
        stderr,
        "Nothing is lost, apart from any risks that the plan names. Run the same command again "
        "to resume the migration.");
  return moved ? exit_timeout : exit_unavailable;
}

int move_from(const Options& options) {
  const std::int64_t grace_s = options.number("--grace", usual_grace_s);
  if (grace_s < 0 || grace_s > 86400)
    return report_usage("--grace must be between 0 and 86400 seconds");
  const std::chrono::seconds grace(grace_s);
  if (options.argument(0).starts_with("kafka"))
    return run_migration(options,
                         kafka_plan_of(options, api_at(destination_texts, options.target), grace),
                         migration::migrate_kafka, Bar("offsets"));
  if (options.value("--topics")) return report_usage("--topics needs a kafka:// source");
  if (options.has("--allow-loss")) return report_usage("--allow-loss needs a kafka:// source");
  if (const auto vhost = options.value("--vhost"))
    return report_usage(
        fmt::format("--vhost needs a kafka:// source: end the URI in /{} instead", escape(*vhost)));
  return run_migration(options, plan_of(options, grace), migration::migrate, Bar("messages"));
}

constexpr Command move_from_table[] = {
    {"move_from",
     Help("Migrates definitions and messages from a running RabbitMQ, Kafka or Warren",
          "amqp://admin:secret@old-broker:5672",
          "URI is the source's AMQP address, with the login of an administrator. If it ends in "
          "/VHOST, only that virtual host is migrated. The destination is the node that this "
          "command connects to. Point the clients at the destination when the command asks you to. "
          "If it is interrupted, run it again to resume. For a source with TLS, write "
          "amqps://USER:PASSWORD@HOST?cacertfile=FILE; --cacertfile is for the destination. "
          "For Kafka, write kafka://HOST:PORT, or with TLS and a login "
          "kafkas://USER:PASSWORD@HOST:PORT?sasl=MECHANISM instead. Its topics go into the virtual "
          "host of --vhost."),
     "[-p VHOST] [--http URL] [--to URI] [--window N] [--grace N] [--no-wait] "
     "[--read-as PROTOCOL] [--mqtt URI] [--retained-topics FILE] [--stream-port PORT] "
     "[--source-password-file FILE] [--dry-run] [--force] [--allow-degraded] [--save-to DIR] "
     "[--topics PATTERN] [--allow-loss] URI",
     1, 1, move_from},
};

}  // namespace

std::span<const Command> move_commands() {
  return move_from_table;
}

}  // namespace warren::ctl
