// The commands that stop, start and tune the target node.
#include <fmt/format.h>

#include <cstdlib>
#include <fstream>

#include "broker/config/values.h"
#include "broker/ctl/command.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;
using std::chrono::seconds;

Answer order(const Options& options, const std::string& what) {
  return post(options, "/api/warren/node/orders/" + what);
}

// `banner` has a placeholder for the node's name.
int obey(const Options& options, const std::string& what, std::string_view banner) {
  say(options, fmt::format(fmt::runtime(banner), node_name(options)));
  return code_of(order(options, what));
}

// The pid of a node in a container may belong to a different process on the host.
bool is_broker(const std::string& pid) {
  std::string number, name, state;
  std::ifstream(fmt::format("/proc/{}/stat", pid)) >> number >> name >> state;
  return name == "(warren-server)" && state != "Z";
}

int stop_node(const Options& options, bool waits) {
  const std::string pid =
      waits ? display_text(peek(options, "/api/warren/status"), "self.os_pid") : "";
  const bool is_here = !options.target.data_dir.empty() && is_broker(pid);
  if (const int code = obey(options, "stop", "Stopping and halting node {} ...")) return code;
  // The end of a container's first process would kill this one, which a script takes for a failure.
  if (!waits || (is_here && pid == "1" && options.command == "stop" && options.arguments.empty()))
    return exit_ok;
  return await(options.waiting(seconds(120)), [&]() -> std::string {
    const bool runs = is_here
                          ? is_broker(pid)
                          : get(options.target, "/api/warren/ready", options.timeout).has_value();
    return runs ? "Waiting for PID " + pid + " to terminate" : "";
  });
}

int stop(const Options& options) {
  if (options.has("--idempotent"))
    if (const auto reply = get(options.target, own_node, options.timeout);
        !reply && !reply.error().ends_with(too_late)) {
      say(options, fmt::format("Node {} is no longer running", options.target.text()));
      return exit_ok;
    }
  return stop_node(options, true);
}

int shutdown(const Options& options) {
  return stop_node(options, options.value("--wait") != "false");
}

int stop_app(const Options& options) {
  return obey(options, "stop_app", "Stopping rabbit application on node {} ...");
}

// A drained node has started, though it is not ready.
int await_start(const Options& options) {
  return await(options, [&]() -> std::string {
    const auto ready = get(options.target, "/api/warren/ready", options.timeout);
    if (!ready) return no_answer;
    if (ready->status == 200) return "";
    const json::value node = peek(options, own_node);
    const bool has_started = at(node, "state") == "running" && flag_at(node, "drained");
    return has_started ? "" : "the node is starting: " + display_text(ready->body, "reason");
  });
}

int start_app(const Options& options) {
  const int code = obey(options, "start_app", "Starting node {} ...");
  return code == exit_ok ? await_start(options) : code;
}

int wait_for_node(const Options& options) {
  if (options.arguments.empty() == !options.value("--pid"))
    return report_usage("wait takes a PID_FILE, or --pid");
  return await_start(options.waiting(seconds(10)));
}

int reset(const Options& options) {
  const json::value node = peek(options, own_node);
  if (at(node, "state") == "running")
    return report(options, exit_usage, "the node is serving clients: run stop_app first");
  return obey(options, "reset", "Resetting node {} ...");
}

int suspend_listeners(const Options& options) {
  return obey(options, options.command, "Will suspend client connection listeners on node {}.");
}

int resume_listeners(const Options& options) {
  return obey(options, options.command, "Will resume client connection listeners on node {}.");
}

std::optional<double> fraction_of(const std::string& text) {
  char* end = nullptr;
  const double fraction = std::strtod(text.c_str(), &end);
  const bool good = !text.empty() && *end == '\0' && fraction >= 0 && fraction < 1e6;
  return good ? std::optional(fraction) : std::nullopt;
}

// `name` is "memory" or "disk_free". The last argument is in bytes, or a multiple of the memory.
int set_limit(const Options& options, const std::string& name, bool is_relative) {
  const std::string& text = options.arguments.back();
  const auto bytes = config::parse_bytes(text, config::SizeUnits::decimal);
  const auto fraction = fraction_of(text);
  if (!is_relative && !bytes) return report(options, exit_data, bytes.error());
  if (is_relative && (!fraction || (name == "memory" && *fraction > 1)))
    return report(options, exit_data,
                  fmt::format("'{}' is not a fraction of the memory, such as 0.4", text));
  say(options,
      fmt::format("Setting {} on {} to {}{} ...",
                  name == "memory" ? "memory threshold" : "disk free limit", node_name(options),
                  text, is_relative ? " times the total RAM" : " bytes"));
  const Answer limits = post(
      options, "/api/warren/node/limits",
      is_relative ? json::object{{name + "_relative", *fraction}} : json::object{{name, *bytes}});
  if (limits && flag_at(*limits, "raised"))
    say(options, fmt::format("The limit was raised to {} bytes, because the store needs that much "
                             "free space for compaction",
                             integer_at(*limits, "disk_free")));
  return code_of(limits);
}

int set_vm_memory_high_watermark(const Options& options) {
  const bool is_absolute = options.argument(0) == "absolute";
  if (options.arguments.size() != 1U + is_absolute)
    return report_usage(options.command + " takes a fraction of the memory, or absolute SIZE");
  return set_limit(options, "memory", !is_absolute);
}

int set_disk_free_limit(const Options& options) {
  const bool is_relative = options.argument(0) == "mem_relative";
  if (options.arguments.size() != 1U + is_relative)
    return report_usage(options.command + " takes a SIZE, or mem_relative FACTOR");
  return set_limit(options, "disk_free", is_relative);
}

// Warren has fewer log levels than RabbitMQ. Each of the others maps to the next one that exists.
int set_log_level(const Options& options) {
  std::string level = options.argument(0);
  say(options, fmt::format("Setting log level to \"{}\" ...", level));
  if (level == "notice") level = "warning";
  if (level == "alert" || level == "emergency") level = "critical";
  return code_of(post(options, "/api/warren/node/log-level", {{"level", level}}));
}

constexpr Command node_table[] = {
    {"stop",
     Help("Stops the node's process and waits until it has ended", "--idempotent",
          "In a container whose first process is the node, it waits only if PID_FILE is given. The "
          "file is not read."),
     "[--idempotent] [PID_FILE]", 0, 1, stop, Prints::nothing},
    {"shutdown", Help("Stops the node's process and waits until it has ended", "--no-wait"),
     "[--wait]", 0, 0, shutdown, Prints::nothing},
    {"stop_app",
     Help("Closes the node's client connections and AMQP listeners", "",
          "The process keeps running. The node hands over its leaderships, but still votes and "
          "keeps its replicas up to date. Undo it with start_app."),
     "", 0, 0, stop_app, Prints::nothing},
    {"start_app",
     Help("Starts serving clients again after stop_app", "",
          "The command waits until the node is ready."),
     "", 0, 0, start_app, Prints::nothing},
    {"wait",
     Help("Waits until the node has started", "--pid 1234 --timeout 60",
          "It waits at most 10 seconds by default. For compatibility, either PID_FILE or --pid is "
          "required, but neither is used."),
     "[-P|--pid N] [PID_FILE]", 0, 1, wait_for_node, Prints::nothing},
    {"reset",
     Help("Deletes all data of a node that is not a member of a cluster", "",
          "Run stop_app first. The data is deleted at the next start_app, join_cluster or restart. "
          "To remove a member from a cluster, use leave."),
     "", 0, 0, reset, Prints::nothing},
    {"force_reset", Help("Deletes all data of a single node, exactly like reset"), "", 0, 0, reset,
     Prints::nothing},
    {"suspend_listeners", Help("Stops accepting client connections; existing ones stay open"), "",
     0, 0, suspend_listeners, Prints::nothing},
    {"resume_listeners", Help("Accepts client connections again after suspend_listeners"), "", 0, 0,
     resume_listeners, Prints::nothing},
    {"set_vm_memory_high_watermark",
     Help("Sets the memory use above which publishers are blocked", "absolute 2GiB",
          "FRACTION is a fraction of the total memory, such as 0.4. The change lasts until the "
          "node restarts."),
     "FRACTION | absolute SIZE", 1, 2, set_vm_memory_high_watermark, Prints::nothing},
    {"set_disk_free_limit",
     Help("Sets the free disk space below which publishers are blocked", "5GB",
          "FACTOR is a multiple of the total memory. A limit that is too low for the store is "
          "raised. The change lasts until the node restarts."),
     "SIZE | mem_relative FACTOR", 1, 2, set_disk_free_limit, Prints::nothing},
    {"set_log_level", Help("Sets the node's log level until it restarts", "debug"),
     "debug|info|warning|error|critical|none", 1, 1, set_log_level, Prints::nothing},
};

}  // namespace

std::span<const Command> node_commands() {
  return node_table;
}

}  // namespace warren::ctl
