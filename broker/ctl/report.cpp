// Errors to the operator, in rabbitmqctl's form, with its exit codes.
#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <cstdio>
#include <ranges>

#include "broker/base/printable.h"
#include "broker/ctl/format.h"
#include "broker/ctl/options.h"

namespace warren::ctl {

int report(const Options& options, int code, const std::string& problem) {
  return report_lines(options, code, {problem});
}

int report_lines(const Options& options, int code, const std::vector<std::string>& lines) {
  std::fflush(stdout);
  if (options.formatter == Formatter::json) {
    const std::string message = fmt::format("{}", fmt::join(lines, "\n"));
    fmt::print(stderr, "{}\n",
               json_text(boost::json::object{{"result", "error"}, {"message", message}}));
    return code;
  }
  fmt::print(stderr, "Error:\n");
  for (const std::string& line : lines)
    fmt::print(stderr, "{}\n", printable(line));
  return code;
}

int report_error_list(const Options& options, int code, const std::string& errors) {
  if (options.formatter == Formatter::json) return report(options, code, errors);
  std::vector<std::string> lines;
  for (const auto line : std::views::split(errors, '\n'))
    if (!line.empty()) lines.emplace_back(line.begin(), line.end());
  return report_lines(options, code, lines);
}

int report_unreachable(const Options& options, const std::string& error) {
  if (error.ends_with(too_late))
    return report(options, options.as_rabbitmq() ? exit_timeout : exit_unavailable,
                  fmt::format("operation {} timed out after {} ms: {}", options.command,
                              options.timeout.count(), error));
  if (error.contains(": TLS"))
    return report(options, exit_unavailable,
                  error + ". Check the port, --cacertfile, --server-name and --certfile");
  std::fflush(stdout);
  fmt::print(stderr,
             "Error: unable to perform an operation on the node: {}\nCheck that the node is "
             "running, and that this is the port of its HTTP API (management.tcp.port).\nBy "
             "default the API listens on localhost only: set management.tcp.ip to reach it from "
             "other machines.\nTo select another node, use -n HOST:PORT or WARREN_NODE.\n"
             "If the node serves only HTTPS, use -n https://HOST.\n",
             printable(error));
  return exit_unavailable;
}

int report_refusal(const Options& options, const Reply& reply) {
  const std::string reason = display_text(reply.body, "reason");
  // In other answers, a line feed may be part of a name that a client has chosen.
  const bool is_list = options.command == "import" || reason.starts_with("Validation failed\n");
  const auto report_reason = is_list ? report_error_list : report;
  switch (reply.status) {
    case 400:
      return report_reason(options, options.as_rabbitmq() ? exit_unavailable : exit_data, reason);
    case 401:
      if (reason.ends_with("basic auth disabled"))
        return report(options, exit_usage,
                      "the node accepts no passwords (management.disable_basic_auth). Log in with "
                      "--token. On the node's own machine, root and the broker's user need no "
                      "login: use sudo, with --data-dir if needed.");
      if (!options.target.token.empty())
        return report(options, exit_usage, "the token was refused: " + reason);
      if (reason == "User not authorised to access virtual host" && !options.value("--vhost"))
        return report(options, exit_usage, reason + ". Select the virtual host with -p.");
      // The login has succeeded, so another one is rarely the remedy.
      if (reason.contains("permission")) return report(options, exit_usage, reason);
      return report(options, exit_usage,
                    fmt::format("user '{}' was refused: {}. Log in with -u and --password. On the "
                                "node's own machine, root and the broker's user need no login: use "
                                "sudo, with --data-dir if needed.",
                                options.target.user, reason));
    case 404:
      return report(options, exit_data,
                    fmt::format("Virtual host '{}' does not exist", options.vhost));
    case 409:
      if (options.command == "create_kafka_topic") return report(options, exit_data, reason);
      if (options.command == "verify_archive") return report(options, exit_unavailable, reason);
      break;
    case 503:
      if (reason.starts_with("nothing was published"))
        return report(options, exit_unavailable, reason);
      return report_reason(options, exit_unavailable, "the node does not serve clients: " + reason);
    default:
      break;
  }
  return report(options, exit_software,
                fmt::format("the node answered with HTTP status {}: {}", reply.status, reason));
}

int report_usage(const std::string& problem) {
  std::fflush(stdout);
  fmt::print(stderr,
             "Error (argument validation): {}\nRun 'warrenctl help COMMAND' for a command's "
             "arguments and options.\n",
             printable_lines(problem));
  return exit_usage;
}

}  // namespace warren::ctl
