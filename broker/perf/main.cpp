// warren-perf: load and latency over each of Warren's protocols, against Warren or another broker.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <exception>
#include <iostream>
#include <sstream>

#include "broker/base/secrets.h"
#include "broker/config/sources/secret_files.h"
#include "broker/perf/run.h"

namespace warren::perf {

namespace {

constexpr int exit_usage = 64;
constexpr int exit_unavailable = 69;
constexpr int exit_software = 70;

void add_flags(CLI::App& app, Options& options, std::vector<std::string>& uris) {
  app.add_option(
         "--uri", uris,
         "The broker, as amqp[s]://user:password@host:port/vhost; several URIs are used in turn")
      ->delimiter(',');
  app.add_option("--queue", options.queue, "The name of the queue (default: warren-perf)");
  app.add_option("--queues", options.queues,
                 "The number of queues; several are named NAME-0, NAME-1, ... (default: 1)")
      ->check(CLI::Range(1, 100000));
  app.add_option("--exchange", options.exchange,
                 "Bind the queues to this exchange, such as amq.fanout, and publish to it");
  app.add_option("--queue-type", options.queue_type,
                 "The x-queue-type of the queues: quorum, classic or stream");
  app.add_option("--order-key", options.order_key,
                 "The x-order-key of the queues, such as header:key");
  app.add_option("--keys", options.keys,
                 "Give each message the header key, with one of this many values at random");
  app.add_option("--offset", options.offset,
                 "Where consumers start reading a stream: first, last or next");
  app.add_option("--producers", options.producers,
                 "The number of publishing connections (default: 1)");
  app.add_option("--consumers", options.consumers,
                 "The number of consuming connections (default: 1)");
  app.add_option("--size", options.size,
                 "The body size in bytes; measuring latency needs at least 8 (default: 1024)");
  app.add_flag("--json-bodies,!--random-bodies", options.json_bodies,
               "Fill bodies with JSON records, or with incompressible random bytes (default)");
  app.add_option("--confirm", options.confirm_window,
                 "The maximum of unconfirmed messages per producer (default: 0, no confirms)");
  app.add_option("--prefetch", options.prefetch,
                 "The maximum of unacknowledged messages per consumer (default: 0, no limit)");
  app.add_option("--ack-every", options.ack_every,
                 "Acknowledge this many messages with one ack (default: 1)")
      ->check(CLI::Range(1, 65535));
  app.add_option(
      "--delay", options.delay_ms,
      "Publish with this x-delay in milliseconds; latency is then measured from the due time");
  app.add_flag("--auto-ack", options.auto_ack, "Consume without acknowledgements");
  app.add_option("--rate", options.rate,
                 "The total publish rate per second, open loop (default: 0, as fast as possible)");
  app.add_option("--time", options.seconds,
                 "The duration of the measurement in seconds (default: 10)");
  app.add_option("--warmup", options.warmup,
                 "Seconds of load before the measurement starts (default: 1)");
  app.add_option("--messages", options.messages,
                 "Publish this many messages, and stop when they are consumed");
  app.add_flag("--durable,!--transient", options.durable,
               "Use durable queues and persistent messages (default), or transient ones");
  app.add_flag("--keep", options.keep, "Do not delete the queues at the end");
  app.add_option("--pids", options.pids, "The brokers' process ids, to report CPU time per message")
      ->delimiter(',');
  app.add_flag("--json", options.json, "Print the result as one JSON object");
  app.add_flag("--rpc", options.rpc,
               "Measure direct reply-to round trips: each producer waits for a consumer's reply")
      ->excludes("--rate", "--confirm", "--messages", "--exchange", "--delay", "--prefetch",
                 "--ack-every", "--offset");
}

void add_protocol_flags(CLI::App& app, Options& options) {
  const auto choose = [&options](const std::string& name) {
    if (name == "amqp10") options.protocol = Protocol::amqp10;
    if (name == "mqtt") options.protocol = Protocol::mqtt;
    if (name == "stomp") options.protocol = Protocol::stomp;
    if (name == "stream") options.protocol = Protocol::stream;
  };
  app.add_option_function<std::string>(
         "--protocol", choose,
         "The protocol of producers and consumers (default: amqp091). Queues are declared over "
         "AMQP 0-9-1, except that MQTT uses their names as topics")
      ->check(CLI::IsMember({"amqp091", "amqp10", "mqtt", "stomp", "stream"}));
  app.add_option("--port", options.ports,
                 "The MQTT, STOMP or stream port of each URI's host (default: the protocol's "
                 "standard port)")
      ->delimiter(',');
  app.add_option("--batch", options.batch,
                 "The most records in one frame of the stream protocol (default: 100)")
      ->check(CLI::Range(1, 65535));
  app.add_flag("--qos2", options.exactly_once,
               "Use MQTT's QoS 2. Otherwise producers use QoS 1 with --confirm, and QoS 0 without")
      ->needs("--confirm");
  app.add_option("--in-flight", options.in_flight,
                 "The maximum of undelivered messages per MQTT topic (default: 0, no limit)");
}

// Returns why the options cannot be combined, or an empty string.
std::string_view conflict_in(const Options& options) {
  if (options.prefetch > 0 && options.ack_every > options.prefetch)
    return "--ack-every must not exceed --prefetch, or the consumer would stall";
  if (options.rpc && options.protocol != Protocol::amqp091) return "--rpc needs --protocol amqp091";
  if ((options.keys > 0 || !options.order_key.empty()) &&
      (options.rpc || options.protocol != Protocol::amqp091))
    return "--keys and --order-key need --protocol amqp091, and exclude --rpc";
  const bool is_mqtt = options.protocol == Protocol::mqtt;
  if (options.exactly_once && !is_mqtt) return "--qos2 needs --protocol mqtt";
  if (options.in_flight > 0 && (!is_mqtt || options.consumers < options.queues))
    return "--in-flight needs --protocol mqtt, and a consumer for each topic";
  const bool is_stream = options.protocol == Protocol::stream;
  if (is_stream && (options.queue_type != "stream" || !options.durable ||
                    !options.exchange.empty() || options.delay_ms > 0))
    return "--protocol stream excludes other queue types, --transient, --exchange and --delay";
  if (!options.ports.empty() && !is_mqtt && !is_stream && options.protocol != Protocol::stomp)
    return "--port needs --protocol mqtt, stomp or stream; an AMQP port is part of --uri";
  if (is_mqtt && (!options.exchange.empty() || !options.queue_type.empty() ||
                  !options.offset.empty() || options.delay_ms > 0 || options.ack_every > 1))
    return "--protocol mqtt excludes --exchange, --queue-type, --offset, --delay and --ack-every";
  if (is_mqtt && options.size > 255u << 20) return "--size exceeds the limit of MQTT";
  return {};
}

void add_tls_flags(CLI::App& app, warren::tls::ClientOptions& files) {
  app.add_option("--cacertfile", files.cacertfile,
                 "The CAs that verify an amqps:// broker (default: the system's)");
  app.add_option("--certfile", files.certfile, "A client certificate for amqps://");
  app.add_option("--keyfile", files.keyfile, "The private key of --certfile");
}

// The files in a URI's query take precedence.
std::expected<Uri, std::string> uri_with_files(const std::string& text,
                                               const warren::tls::ClientOptions& files) {
  auto uri = parse_uri(text);
  if (!uri || files == warren::tls::ClientOptions()) return uri;
  if (!uri->tls) return std::unexpected("certificate files need a URI that begins with amqps://");
  if (uri->tls->cacertfile.empty()) uri->tls->cacertfile = files.cacertfile;
  if (uri->tls->certfile.empty()) uri->tls->certfile = files.certfile;
  if (uri->tls->keyfile.empty()) uri->tls->keyfile = files.keyfile;
  return uri;
}

int run_main(int argc, char** argv) {
  Options options;
  std::vector<std::string> uris{"amqp://localhost:5672/"};
  CLI::App app("warren-perf generates load, and measures throughput and latency.", "warren-perf");
  add_flags(app, options, uris);
  add_protocol_flags(app, options);
  warren::tls::ClientOptions files;
  add_tls_flags(app, files);
  std::string password_file;
  app.add_option("--password-file", password_file, "A file with the password for all URIs");
  app.footer(
      "Example:\n  warren-perf --uri amqp://localhost --confirm 100 --prefetch 100 --time 30");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    std::ostringstream problem;
    const int code = app.exit(e, std::cout, problem);
    fmt::print(stderr, "{}", without_uri_secrets(problem.str()));
    return code == 0 ? 0 : exit_usage;
  }
  if (options.protocol == Protocol::stream && options.queue_type.empty())
    options.queue_type = "stream";
  hide_secret_arguments({argv, argv + argc});
  const auto password =
      password_file.empty() ? std::string() : config::read_value_file(password_file);
  for (const std::string& text : uris) {
    auto uri = uri_with_files(text, files);
    if (!uri || !password) {
      fmt::print(stderr, "warren-perf: {}\n", uri ? password.error() : uri.error());
      return exit_usage;
    }
    if (!password->empty()) uri->account.password = *password;
    options.uris.push_back(*std::move(uri));
  }
  if (const std::string_view conflict = conflict_in(options); !conflict.empty()) {
    fmt::print(stderr, "warren-perf: {}\n", conflict);
    return exit_usage;
  }
  const auto outcome = run(options);
  if (!outcome) {
    fmt::print(stderr, "warren-perf: {}\n", outcome.error());
    return exit_unavailable;
  }
  fmt::print("{}\n", report(options, *outcome));
  return 0;
}

}  // namespace

}  // namespace warren::perf

int main(int argc, char** argv) {
  try {  // a library's exception, at startup or in the run
    return warren::perf::run_main(argc, argv);
  } catch (const std::exception& e) {
    fmt::print(stderr, "warren-perf: {}\n", e.what());
    return warren::perf::exit_software;
  }
}
