// The verbs that stop, start and tune the node that is asked.
#include <fmt/format.h>

#include <cstdlib>
#include <fstream>

#include "broker/config/values.h"
#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;
using std::chrono::seconds;

Answer order(const Options& options, const std::string& what) {
  return post(options, "/api/warren/node/orders/" + what);
}

// `banner` has a place for the node's name.
int obey(const Options& options, const std::string& what, std::string_view banner) {
  say(options, fmt::format(fmt::runtime(banner), node_name(options)));
  return code_of(order(options, what));
}

// A node in a container has a pid that means another process out here.
bool is_broker(const std::string& pid) {
  std::string number, name, state;
  std::ifstream(fmt::format("/proc/{}/stat", pid)) >> number >> name >> state;
  return name == "(warren-server)" && state != "Z";
}

int stop_node(const Options& options, bool waits) {
  const std::string pid = waits ? text_at(peek(options, "/api/warren/status"), "self.os_pid") : "";
  if (const int code = obey(options, "stop", "Stopping and halting node {} ...")) return code;
  if (!waits) return exit_ok;
  const bool is_here = !options.target.data_dir.empty();
  return await(options.waiting(seconds(120)), [&]() -> std::string {
    const bool answers = get(options.target, "/api/warren/ready", options.timeout).has_value();
    return answers || (is_here && is_broker(pid)) ? "Waiting for PID " + pid + " to terminate" : "";
  });
}

int stop(const Options& options) {
  if (options.has("--idempotent"))
    if (const auto reply = get(options.target, own_node, options.timeout);
        !reply && !reply.error().ends_with(too_late)) {
      say(options, fmt::format("Node {} is no longer running", options.target.text()));
      return exit_ok;
    }
  return stop_node(options, !options.arguments.empty());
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
    const bool has_started = at(node, "state") == "running" && is_true(node, "drained");
    return has_started ? "" : "the node starts: " + text_at(ready->body, "reason");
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
    return report(options, exit_usage, "the node serves clients: run stop_app first");
  return obey(options, "reset", "Resetting node {} ...");
}

int suspend_listeners(const Options& options) {
  return obey(options, options.verb, "Will suspend client connection listeners on node {}.");
}

int resume_listeners(const Options& options) {
  return obey(options, options.verb, "Will resume client connection listeners on node {}.");
}

std::optional<double> fraction_of(const std::string& text) {
  char* end = nullptr;
  const double fraction = std::strtod(text.c_str(), &end);
  const bool good = !text.empty() && *end == '\0' && fraction >= 0 && fraction < 1e6;
  return good ? std::optional(fraction) : std::nullopt;
}

// `name`: "memory" or "disk_free". The last argument is octets, or a multiple of the memory.
int set_limit(const Options& options, const std::string& name, bool is_relative) {
  const std::string& text = options.arguments.back();
  const auto octets = config::parse_bytes(text);
  const auto fraction = fraction_of(text);
  if (!is_relative && !octets) return report(options, exit_data, octets.error());
  if (is_relative && (!fraction || (name == "memory" && *fraction > 1)))
    return report(options, exit_data,
                  fmt::format("'{}' is no share of the memory, like 0.4", text));
  say(options,
      fmt::format("Setting {} on {} to {}{} ...",
                  name == "memory" ? "memory threshold" : "disk free limit", node_name(options),
                  text, is_relative ? " times the total RAM" : " bytes"));
  const Answer limits = post(
      options, "/api/warren/node/limits",
      is_relative ? json::object{{name + "_relative", *fraction}} : json::object{{name, *octets}});
  if (limits && is_true(*limits, "raised"))
    say(options, fmt::format("The limit is {} bytes: the store needs that much to give room back",
                             number_at(*limits, "disk_free")));
  return code_of(limits);
}

int set_vm_memory_high_watermark(const Options& options) {
  const bool is_absolute = options.argument(0) == "absolute";
  if (options.arguments.size() != 1U + is_absolute)
    return report_usage(options.verb + " takes a share of the memory, or absolute SIZE");
  return set_limit(options, "memory", !is_absolute);
}

int set_disk_free_limit(const Options& options) {
  const bool is_relative = options.argument(0) == "mem_relative";
  if (options.arguments.size() != 1U + is_relative)
    return report_usage(options.verb + " takes a SIZE, or mem_relative FACTOR");
  return set_limit(options, "disk_free", is_relative);
}

// The log has fewer levels than RabbitMQ's: each of the others shows what the next one here does.
int set_log_level(const Options& options) {
  std::string level = options.argument(0);
  say(options, fmt::format("Setting log level to \"{}\" ...", level));
  if (level == "notice") level = "warning";
  if (level == "alert" || level == "emergency") level = "critical";
  return code_of(post(options, "/api/warren/node/log-level", {{"level", level}}));
}

constexpr Verb verbs[] = {
    {"stop", "Ends the node's process; with a file it waits for the end",
     "[--idempotent] [PID_FILE]", 0, 1, stop, Prints::nothing},
    {"shutdown", "The same, and waits unless --no-wait is given", "[--wait]", 0, 0, shutdown,
     Prints::nothing},
    {"stop_app", "Closes the node's clients and listeners; it keeps its copies up to date", "", 0,
     0, stop_app, Prints::nothing},
    {"start_app", "Ends that, and waits until the node serves", "", 0, 0, start_app,
     Prints::nothing},
    {"wait", "Waits until the node has started, 10 seconds at most", "[-P|--pid N] [PID_FILE]", 0,
     1, wait_for_node, Prints::nothing},
    {"reset", "After stop_app: deletes all data of a node that is alone", "", 0, 0, reset,
     Prints::nothing},
    {"force_reset", "The same as reset", "", 0, 0, reset, Prints::nothing},
    {"suspend_listeners", "Takes no new clients; those that are there stay", "", 0, 0,
     suspend_listeners, Prints::nothing},
    {"resume_listeners", "Ends that", "", 0, 0, resume_listeners, Prints::nothing},
    {"set_vm_memory_high_watermark", "Above how much memory publishers wait, until a restart",
     "SHARE | absolute SIZE", 1, 2, set_vm_memory_high_watermark, Prints::nothing},
    {"set_disk_free_limit", "Below how much free disk publishers wait, until a restart",
     "SIZE | mem_relative FACTOR", 1, 2, set_disk_free_limit, Prints::nothing},
    {"set_log_level", "What the node logs, until a restart",
     "debug|info|warning|error|critical|none", 1, 1, set_log_level, Prints::nothing},
};

}  // namespace

std::span<const Verb> node_verbs() {
  return verbs;
}

}  // namespace warren::ctl
