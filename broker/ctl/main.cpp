// warrenctl: the operator's command line, with rabbitmqctl's verbs and output.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <exception>

#include "broker/ctl/changes.h"
#include "broker/ctl/options.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

struct Flags {
  Options options;
  std::string formatter = "table";
  std::string config;
  unsigned port = 0;
  double timeout_s = 60;
  bool silent = false;
  bool no_headers = false;
};

void add_common(CLI::App& app, Flags& flags) {
  app.add_option("-n,--node", flags.options.node,
                 "Node: name@host, or host:port of its HTTP API (WARREN_NODE)");
  app.add_option("--port", flags.port, "Port of its HTTP API (WARREN_PORT)")
      ->check(CLI::Range(1, 65535));
  app.add_option("--config", flags.config, "Take both from this warren.conf (WARREN_CONFIG)");
  app.add_option("--data-dir", flags.options.target.data_dir,
                 "Of a node on this machine: no login is needed there (WARREN_DATA_DIR)");
  app.add_option("-u,--user", flags.options.target.user, "User (WARREN_USER; guest)");
  app.add_option("--password", flags.options.target.password, "Its password (WARREN_PASSWORD)");
  app.add_option("-p,--vhost", flags.options.vhost, "Virtual host (/)");
  app.add_option("-t,--timeout", flags.timeout_s, "Seconds to wait (60)")
      ->check(CLI::Range(0.001, 86400.0));
  app.add_option("--formatter", flags.formatter, "table, pretty_table, json, csv or erlang");
  app.add_flag("-q,--quiet", flags.options.quiet, "No informational lines");
  app.add_flag("-s,--silent", flags.silent, "Nor table headers");
  app.add_flag("--no-table-headers", flags.no_headers, "No table headers");
  app.fallthrough();
  app.require_subcommand(1);
  app.set_version_flag("-V,--version", WARREN_VERSION);
}

void add_verbs(CLI::App& app, Flags& flags) {
  const auto add = [&](std::string_view name, std::string_view help) {
    return app.add_subcommand(std::string(name), std::string(help));
  };
  add("status", "What this node is and does");
  add("cluster_status", "The cluster's nodes, versions, alarms and listeners");
  add("ping", "Does the node answer?");
  add("await_startup", "Wait until the node serves clients, at most the timeout");
  add("version", "Warren's version");
  add("find_messages", "Messages in a queue or a stream by their key, whoever has them")
      ->add_option("argument", flags.options.arguments, "[-p VHOST] QUEUE KEY");
  add("list_offsets", "Where the next consumer of each tag begins to read a stream")
      ->add_option("argument", flags.options.arguments, "[-p VHOST] STREAM");
  add("reset_offset", "Lets the next consumer of a tag begin elsewhere in a stream")
      ->add_option("argument", flags.options.arguments,
                   "[-p VHOST] STREAM CONSUMER first|last|next|OFFSET|AGE|'{\"timestamp\": S}'");
  add("export_definitions", "All that is defined but messages, to a file")
      ->add_option("argument", flags.options.arguments, "FILE, or -");
  add("import_definitions", "The same from a file, of Warren's or RabbitMQ's")
      ->add_option("argument", flags.options.arguments, "FILE, or -");
  for (const Verb& verb : listing_verbs()) {
    add(verb.name, verb.help)->add_option("column", flags.options.arguments, "Columns to show");
  }
}

void add_changes(CLI::App& app, Flags& flags) {
  for (const ChangeVerb& verb : change_verbs()) {
    CLI::App* added = app.add_subcommand(std::string(verb.name), std::string(verb.help));
    added->add_option("argument", flags.options.arguments, std::string(verb.usage));
    if (verb.name == "add_vhost") {
      added->add_option("--description", flags.options.description);
      added->add_option("--default-queue-type", flags.options.default_queue_type,
                        "classic or quorum, which are of one kind");
    }
    if (verb.name == "add_super_stream") {
      added->add_option("--partitions", flags.options.partitions, "How many streams (3)");
      added->add_option("--binding-keys", flags.options.binding_keys, "One a stream: eu,us,asia");
      added->add_option("--max-length-bytes", flags.options.max_length_bytes, "Of each stream");
      added->add_option("--max-age", flags.options.max_age, "Of each stream: 7D");
    }
    if (verb.usage.contains("--queue-pattern")) {
      added->add_option("--vhost-pattern", flags.options.vhost_pattern, "Only in such vhosts");
      added->add_option("--queue-pattern", flags.options.queue_pattern,
                        "Only groups with such queues");
    }
    if (verb.name == "grow" || verb.name == "shrink")
      added->add_flag("--errors-only", flags.options.errors_only, "List no groups");
    if (verb.name == "leave")
      added->add_flag("--cancel", flags.options.cancel, "They stay after all");
    if (!verb.usage.contains("--priority")) continue;
    added->add_option("--priority", flags.options.priority, "The highest that matches counts (0)");
    added->add_option("--apply-to", flags.options.apply_to,
                      "all, queues, exchanges, classic_queues, quorum_queues or streams (all)");
  }
}

int run(const Options& options) {
  if (std::ranges::find(change_verbs(), options.verb, &ChangeVerb::name) != change_verbs().end())
    return run_change(options);
  if (options.verb == "status") return run_status(options);
  if (options.verb == "cluster_status") return run_cluster_status(options);
  if (options.verb == "ping") return run_ping(options);
  if (options.verb == "await_startup") return run_await_startup(options);
  if (options.verb == "version") return run_version(options);
  if (options.verb == "find_messages") return run_find_messages(options);
  if (options.verb == "list_offsets") return run_list_offsets(options);
  if (options.verb == "reset_offset") return run_reset_offset(options);
  if (options.verb == "export_definitions") return run_export_definitions(options);
  if (options.verb == "import_definitions") return run_import_definitions(options);
  return run_listing(options);
}

int run_main(int argc, char** argv) {
  Flags flags;
  flags.options.target.user.clear();
  flags.options.target.password.clear();
  CLI::App app("warrenctl: the command line of Warren, with rabbitmqctl's verbs", "warrenctl");
  add_common(app, flags);
  add_verbs(app, flags);
  add_changes(app, flags);
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& e) {
    return app.exit(e) == 0 ? exit_ok : exit_usage;
  }
  Options& options = flags.options;
  options.verb = app.get_subcommands().front()->get_name();
  const auto formatter = formatter_named(flags.formatter);
  if (!formatter) {
    return report_usage(fmt::format(
        "'{}' is no formatter: table, pretty_table, json, csv or erlang", flags.formatter));
  }
  options.formatter = *formatter;
  options.quiet = options.quiet || flags.silent;
  options.headers = !flags.silent && !flags.no_headers;
  options.timeout = std::chrono::milliseconds(static_cast<std::int64_t>(flags.timeout_s * 1000));
  options.timeout_given = app.count("--timeout") != 0;
  auto target = find_target(options, flags.config, flags.port);
  if (!target) return report_usage(target.error());
  options.target = *std::move(target);
  return run(options);
}

}  // namespace

}  // namespace warren::ctl

int main(int argc, char** argv) {
  try {  // a library's exception, at startup or in a request
    return warren::ctl::run_main(argc, argv);
  } catch (const std::exception& e) {
    fmt::print(stderr, "Error:\n{}\n", e.what());
    return warren::ctl::exit_software;
  }
}
