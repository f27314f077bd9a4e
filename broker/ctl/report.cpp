// Errors to the operator, in rabbitmqctl's form, with its exit codes.
#include <fmt/format.h>

#include <boost/json/object.hpp>
#include <boost/json/serialize.hpp>
#include <cstdio>

#include "broker/ctl/fields.h"
#include "broker/ctl/options.h"

namespace warren::ctl {

int report(const Options& options, int code, const std::string& problem) {
  std::fflush(stdout);
  if (options.formatter == Formatter::json)
    fmt::print(
        stderr, "{}\n",
        boost::json::serialize(boost::json::object{{"result", "error"}, {"message", problem}}));
  else
    fmt::print(stderr, "Error:\n{}\n", problem);
  return code;
}

int report_unreachable(const Options& options, const std::string& error) {
  if (error.ends_with(too_late))
    return report(options, options.as_rabbitmq() ? exit_timeout : exit_unavailable,
                  fmt::format("operation {} timed out after {} ms: {}", options.verb,
                              options.timeout.count(), error));
  std::fflush(stdout);
  fmt::print(stderr,
             "Error: unable to perform an operation on the node: {}\n"
             "Is it running, and is this the port of its HTTP API (management.tcp.port)? Name "
             "another with -n HOST:PORT or WARREN_NODE.\n",
             error);
  return exit_unavailable;
}

int report_refusal(const Options& options, const Reply& reply) {
  const std::string reason = text_at(reply.body, "reason");
  switch (reply.status) {
    case 400:
      return report(options, options.as_rabbitmq() ? exit_unavailable : exit_data, reason);
    case 401:
      return report(options, exit_usage,
                    fmt::format("user '{}' was refused: {}. Name another with -u and --password, "
                                "or be root or the broker's user on the node's own machine, and "
                                "give --data-dir.",
                                options.target.user, reason));
    case 404:
      return report(options, exit_data,
                    fmt::format("Virtual host '{}' does not exist", options.vhost));
    case 503:
      return report(options, exit_unavailable, "the node does not serve clients: " + reason);
    default:
      return report(options, exit_software,
                    fmt::format("the node answered {} {}", reply.status, reason));
  }
}

int report_usage(const std::string& problem) {
  std::fflush(stdout);
  fmt::print(stderr, "Error (argument validation): {}\nUsage: warrenctl --help\n", problem);
  return exit_usage;
}

}  // namespace warren::ctl
