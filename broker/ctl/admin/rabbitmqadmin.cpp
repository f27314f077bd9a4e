#include "broker/ctl/admin/rabbitmqadmin.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/serialize.hpp>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <fstream>
#include <iostream>
#include <sstream>
#include <utility>

#include "broker/auth/password.h"
#include "broker/base/printable.h"
#include "broker/base/version.h"
#include "broker/config/remote_path.h"
#include "broker/config/values.h"
#include "broker/ctl/admin/admin_output.h"
#include "broker/ctl/admin/admin_requests.h"
#include "broker/ctl/private_file.h"
#include "broker/ctl/progress.h"

namespace warren::ctl {

namespace {

namespace json = boost::json;
using json_util::text_at;

int report_admin_usage(const std::string& problem) {
  fmt::print(stderr, "Error: {}\nRun 'rabbitmqadmin --help' for the supported commands.\n",
             printable(problem));
  return exit_usage;
}

int print_admin_help() {
  fmt::print(
      "Usage: rabbitmqadmin [OPTION]... VERB NOUN [NAME=VALUE | --NAME VALUE]...\n\n"
      "Runs the common commands of RabbitMQ's tool. The noun may also come first.\n\n"
      "Options: --host, --port, --base-uri, --path-prefix, --vhost, --username, --password,\n"
      "  --ssl, --ssl-ca-cert-file, --ssl-cert-file, --ssl-key-file, --timeout, --quiet,\n"
      "  --format table|tsv|kvp|long|bash|raw_json|pretty_json, --sort, --depth, --idempotently\n\n"
      "Commands, with their arguments (NAME=DEFAULT; NAME? is optional):\n");
  for (const AdminCommand& command : admin_commands())
    fmt::print("  {}\n",
               config::trim(fmt::format("{:34}{}", fmt::format("{} {}", command.verb, command.noun),
                                        command.fields)));
  return exit_ok;
}

void add_admin_variables(AdminLine& line) {
  constexpr std::pair<const char*, const char*> variables[] = {
      {"TARGET_HOST", "host"},  {"TARGET_PORT", "port"},           {"TARGET_VHOST", "vhost"},
      {"BASE_URI", "base-uri"}, {"USERNAME", "username"},          {"PASSWORD", "password"},
      {"USE_TLS", "ssl"},       {"API_PATH_PREFIX", "path-prefix"}};
  for (const auto& [name, option] : variables)
    if (const char* value = std::getenv(fmt::format("RABBITMQADMIN_{}", name).c_str()))
      line.options.emplace(option, value);
}

// These options only shape the output of some commands.
void warn_of_unused_options(const AdminLine& line) {
  const bool lists = line.verb == "list" || line.verb == "show";
  for (const std::string_view name : {"table-style", "columns", "sort", "sort-reverse"})
    if (line.options.contains(name) && (!lists || name == "table-style"))
      fmt::print(stderr, "Warning: --{} has no effect on {}\n", name, printable(line.verb));
}

// Without a login, it uses the local node's socket as warrenctl does.
std::expected<Options, std::string> admin_connection(const AdminLine& line) {
  Options options{.command = line.verb, .vhost = line.option("vhost", "/")};
  options.quiet = line.option("quiet") == "true";
  options.node = line.option("base-uri", line.option("host"));
  if (options.node.starts_with("http://")) options.node.erase(0, std::strlen("http://"));
  if (options.node.ends_with('/')) options.node.pop_back();
  options.target = {.user = line.option("username"), .password = line.option("password")};
  options.given = {{"--cacertfile", line.option("ssl-ca-cert-file")},
                   {"--certfile", line.option("ssl-cert-file")},
                   {"--keyfile", line.option("ssl-key-file")}};
  if (line.option("ssl") == "true") options.given["--tls"] = "true";
  const auto port = config::parse_number(line.option("port", "0"));
  const auto seconds = config::parse_number(line.option("timeout", "120"));
  if (!port || *port > 65535) return std::unexpected("--port must be a port number");
  if (!seconds || *seconds > 86400)
    return std::unexpected("--timeout must be at most 86400 seconds");
  options.timeout = std::chrono::seconds(*seconds);
  auto target = find_target(options, "", static_cast<unsigned>(*port));
  if (!target) return std::unexpected(target.error());
  options.target = *std::move(target);
  if (auto& tls = options.target.tls) {
    tls->verify_peer = line.option("ssl-insecure") != "true";
    tls->verify_host_name =
        tls->verify_peer && line.option("ssl-disable-hostname-verification") != "true";
  }
  return options;
}

// One command, with its request and the node that it goes to. Functions return the exit code.
class AdminRun {
 public:
  AdminRun(AdminLine line, AdminRequest request, Options options)
      : line_(std::move(line)), request_(std::move(request)), options_(std::move(options)) {}

  int run() {
    const std::string& verb = line_.verb;
    if (verb == "list" || verb == "show") return list();
    if (verb == "export") return export_definitions();
    if (verb == "import") return import_definitions();
    if (!line_.arguments.empty()) return report_admin_usage("write each argument as NAME=VALUE");
    if (verb == "publish") return publish();
    if (verb == "get") return get_messages();
    if (verb == "delete" && line_.noun == "binding")
      if (const int code = select_binding()) return code;
    if (const Answer answer = send(); !answer) return answer.error();
    say(options_,
        line_.noun == "health_check" ? "health check passed" : line_.noun + " " + verb + "d");
    return exit_ok;
  }

 private:
  Answer send(std::string_view method, const std::string& body) const {
    std::string prefix = line_.option("path-prefix");
    if (prefix.ends_with("api")) prefix.resize(prefix.size() - 3);  // version 2 includes it
    if (prefix.ends_with('/')) prefix.pop_back();
    const bool may_lack = line_.option("idempotently") == "true" && line_.verb != "declare";
    return request_with_warnings(options_, {std::string(method), prefix + request_.path, body},
                                 {"Not found: " + request_.path, may_lack ? exit_ok : exit_data});
  }

  Answer send() const {
    const std::string_view method = request_.command->method;
    return send(method, method.starts_with('P') ? json::serialize(request_.body) : "");
  }

  // "-" is standard input.
  std::expected<std::string, int> read_input(const std::string& path) const {
    std::ifstream file;
    if (path != "-") file.open(path, std::ios::binary);
    if (path != "-" && !file) return std::unexpected(report_file("read", path));
    std::ostringstream text;
    text << (path == "-" ? std::cin.rdbuf() : file.rdbuf());
    return text.str();
  }

  int prepare_output(const std::string& path) const {
    if (const auto error = config::remote_path_error(path))
      return report_admin_usage("the file " + *error);
    const auto prepared = prepare_private_file(path);
    return prepared ? exit_ok : report(options_, exit_data, prepared.error());
  }

  int write_output(const std::string& path, const std::string& bytes) const {
    if (const int code = prepare_output(path)) return code;
    const auto written = write_private_file(path, bytes);
    return written ? exit_ok : report(options_, exit_data, written.error());
  }

  int report_file(const char* action, const std::string& path) const {
    return report(options_, exit_data,
                  fmt::format("cannot {} {}: {}", action, path, std::strerror(errno)));
  }

  std::string definitions_file() const {
    if (!line_.arguments.empty()) return line_.arguments.front();
    return request_.body.contains("file") ? text_at(request_.body, "file") : "-";
  }

  int print_rows(const json::value& rows, std::vector<std::string> columns) const {
    const auto depth = config::parse_number(line_.option("depth", "1")).value_or(1);
    fmt::print("{}", format_admin_rows(rows.is_array() ? rows.get_array() : json::array(1, rows),
                                       {line_.option("format"), std::move(columns),
                                        static_cast<unsigned>(depth), options_.quiet}));
    return exit_ok;
  }

  int list() {
    std::vector<std::string> columns = line_.arguments;
    if (columns.empty()) columns = config::words(line_.option("columns"));
    if (const std::string format = line_.option("format");
        columns.empty() && (format == "table" || format == "tsv" || format == "kvp") &&
        line_.option("depth", "1") == "1")
      columns = config::words(request_.command->columns);
    std::vector<std::string> query;
    if (!columns.empty())
      query.push_back("columns=" + escape(fmt::format("{}", fmt::join(columns, ","))));
    if (line_.options.contains("sort")) query.push_back("sort=" + escape(line_.option("sort")));
    if (line_.option("sort-reverse") == "true") query.emplace_back("sort_reverse=true");
    if (!query.empty()) request_.path += fmt::format("?{}", fmt::join(query, "&"));
    const Answer rows = send();
    return rows ? print_rows(*rows, std::move(columns)) : rows.error();
  }

  int export_definitions() const {
    const Answer definitions = send();
    if (!definitions) return definitions.error();
    const std::string path = definitions_file(), text = json_text(*definitions) + "\n";
    if (path == "-") {
      make_output_private();
      fmt::print("{}", text);
      return exit_ok;
    }
    if (const int code = write_output(path, text)) return code;
    say(options_, fmt::format("Exported definitions to \"{}\"", path));
    return exit_ok;
  }

  int import_definitions() const {
    const std::string path = definitions_file();
    if (path == "-" && line_.option("stdin") != "true" && !request_.body.contains("file"))
      return report_admin_usage("import needs a file, or --stdin");
    const auto text = read_input(path);
    if (!text) return text.error();
    if (const Answer answer = send("POST", *text); !answer) return answer.error();
    say(options_, fmt::format("Uploaded definitions from \"{}\"", path));
    return exit_ok;
  }

  int publish() {
    if (json::object& body = request_.body; !body.contains("payload")) {
      const auto bytes =
          read_input(body.contains("payload_file") ? text_at(body, "payload_file") : "-");
      if (!bytes) return bytes.error();
      body["payload"] = auth::base64_encode(*bytes);
      body["payload_encoding"] = "base64";
    }
    const Answer answer = send();
    if (!answer) return answer.error();
    say(options_,
        flag_at(*answer, "routed") ? "Message published" : "Message published but NOT routed");
    return exit_ok;
  }

  int get_messages() const {
    const std::string path = text_at(request_.body, "payload_file");
    if (!path.empty() && integer_at(request_.body, "count") != 1)
      return report_admin_usage("payload_file takes one message, so count must be 1");
    // The message may be removed from its queue, so the file must be writable before.
    if (const int code = path.empty() ? exit_ok : prepare_output(path)) return code;
    const Answer messages = send();
    if (!messages) return messages.error();
    if (path.empty() || items_of(*messages).empty()) return print_rows(*messages, {});
    const json::value& message = items_of(*messages).front();
    std::string payload = text_at(message, "payload");
    if (text_at(message, "payload_encoding") == "base64")
      payload = auth::base64_decode(payload).value_or(payload);
    if (const int code = write_output(path, payload)) return code;
    return print_rows(*messages,
                      {"routing_key", "exchange", "message_count", "payload_bytes", "redelivered"});
  }

  // The API names a binding by a key that the node derives from its routing key and arguments.
  int select_binding() {
    std::string key = text_at(request_.body, "properties_key");
    if (key.empty()) {
      const Answer bindings = send("GET", "");
      if (!bindings) return bindings.error();
      for (const json::value& binding : items_of(*bindings))
        if (at(binding, "routing_key") == request_.body.at("routing_key") &&
            at(binding, "arguments") == request_.body.at("arguments"))
          key = text_at(binding, "properties_key");
    }
    request_.path += "/" + escape(key.empty() ? "~no-such-binding" : key);
    return exit_ok;
  }

  const AdminLine line_;
  AdminRequest request_;
  const Options options_;
};

}  // namespace

int run_rabbitmqadmin(std::span<const std::string> words) {
  auto line = parse_admin_line(words);
  if (!line) return report_admin_usage(line.error());
  if (line->options.contains("help") || line->verb == "help") return print_admin_help();
  if (line->options.contains("version")) {
    fmt::print("rabbitmqadmin of Warren {}\n", build_version());
    return exit_ok;
  }
  if (line->verb.empty()) return report_admin_usage("no command was given");
  add_admin_variables(*line);
  line->options.emplace("format", line->options.contains("non-interactive") ? "tsv" : "table");
  if (!is_admin_format(line->option("format")))
    return report_admin_usage(fmt::format("the format '{}' is unknown", line->option("format")));
  auto request = admin_request(*line);
  if (!request) return report_admin_usage(request.error());
  auto options = admin_connection(*line);
  if (!options) return report_admin_usage(options.error());
  if (!options->quiet) warn_of_unused_options(*line);
  return AdminRun(*std::move(line), *std::move(request), *std::move(options)).run();
}

}  // namespace warren::ctl
