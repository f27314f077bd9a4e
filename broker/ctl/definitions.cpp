// export_definitions and import_definitions: all that is defined, to and from a file. Both are
// rabbitmqctl's, and each reads what the other has written.
#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <cstdio>
#include <fstream>
#include <iostream>
#include <iterator>
#include <string>

#include "broker/ctl/progress.h"
#include "broker/ctl/verbs.h"

namespace warren::ctl {

namespace {

constexpr char only_json[] = "definitions are JSON: there is no other --format";

bool wants_json(const Options& options) {
  const std::string format = options.value("--format").value_or("json");
  return format == "json" || format == "JSON";
}

int export_definitions(const Options& options) {
  if (!wants_json(options)) return report_usage(only_json);
  const std::string& file = options.argument(0);
  const Answer all = fetch(options, "/api/definitions");
  if (!all) return all.error();
  if (!all->is_object()) return report(options, exit_software, "the node's answer is no object");
  const std::string text = boost::json::serialize(*all) + "\n";
  if (file == "-") {
    std::fwrite(text.data(), 1, text.size(), stdout);
    return exit_ok;
  }
  say(options, fmt::format("Exporting definitions to \"{}\" ...", file));
  std::ofstream out(file, std::ios::binary | std::ios::trunc);
  out << text;
  out.close();
  return out ? tell(options, "") : report(options, exit_data, file + ": cannot be written");
}

int import_definitions(const Options& options) {
  if (!wants_json(options)) return report_usage(only_json);
  const std::string file = options.arguments.empty() ? "-" : options.argument(0);
  std::ifstream opened;
  if (file != "-") opened.open(file, std::ios::binary);
  std::istream& in = file == "-" ? std::cin : opened;
  std::string text((std::istreambuf_iterator<char>(in)), std::istreambuf_iterator<char>());
  if (!in && !in.eof()) return report(options, exit_data, file + ": cannot be read");
  say(options, fmt::format("Importing definitions from \"{}\" ...", file));
  // A file of very many queues takes longer than any other request.
  const Options patient = options.waiting(std::chrono::hours(1));
  const auto reply =
      ask(options.target, {"POST", "/api/definitions", std::move(text)}, patient.timeout);
  if (!reply) return report_unreachable(patient, reply.error());
  for (const std::string& warning : reply->warnings)
    fmt::print(stderr, "Warning: {}\n", warning);
  if (reply->status < 300) return exit_ok;
  if (reply->status == 401) return report_refusal(options, *reply);
  const std::string reason = text_at(reply->body, "reason");
  return report(options, exit_data, reason.empty() ? "refused" : reason);
}

constexpr Verb verbs[] = {
    {"export_definitions", "All that is defined but messages, to a file", "[--format json] FILE|-",
     1, 1, export_definitions},
    {"import_definitions", "The same from a file, of Warren's or RabbitMQ's",
     "[--format json] [--skip-if-unchanged] [FILE|-]", 0, 1, import_definitions, Prints::nothing},
};

}  // namespace

std::span<const Verb> definition_verbs() {
  return verbs;
}

}  // namespace warren::ctl
