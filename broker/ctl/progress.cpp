#include "broker/ctl/progress.h"

#include <fmt/format.h>
#include <boost/json/serialize.hpp>
#include <cstdio>
#include <thread>

namespace warren::ctl {

namespace {

Answer answer_of(const Options& options, const Call& call) {
  const auto reply = ask(options.target, call, options.timeout);
  if (!reply) return std::unexpected(report_unreachable(options, reply.error()));
  if (reply->status == 404)
    return std::unexpected(report_usage("the node's program is too old for " + options.verb));
  if (reply->status >= 300) return std::unexpected(report_refusal(options, *reply));
  return reply->body;
}

}  // namespace

Answer post(const Options& options, const std::string& path, const boost::json::object& body) {
  return answer_of(options, {"POST", path, boost::json::serialize(body)});
}

Answer fetch(const Options& options, const std::string& path) {
  return answer_of(options, {"GET", path, ""});
}

boost::json::value peek(const Options& options, const std::string& path) {
  const auto reply = get(options.target, path, options.timeout);
  return reply && reply->status == 200 ? reply->body : nullptr;
}

void say(const Options& options, const std::string& line) {
  if (options.quiet) return;
  fmt::print("{}\n", line);
  std::fflush(stdout);
}

int await(const Options& options, const std::function<std::string()>& pending) {
  using Clock = std::chrono::steady_clock;
  const auto began = Clock::now();
  auto told_at = began;
  for (std::string told;;) {
    const std::string text = pending();
    if (text.empty()) return exit_ok;
    if (text != told || Clock::now() - told_at > std::chrono::seconds(10)) {
      told = text;
      told_at = Clock::now();
      if (options.formatter != Formatter::json)
        say(options, fmt::format("{:>5} s  {}", (told_at - began) / std::chrono::seconds(1), text));
    }
    if (options.timeout_given && Clock::now() - began >= options.timeout) {
      fmt::print(stderr, "Error:\n{} timed out, and the cluster goes on with it: {}\n",
                 options.verb, text);
      return exit_timeout;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
  }
}

}  // namespace warren::ctl
