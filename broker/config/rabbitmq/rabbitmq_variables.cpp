#include "broker/config/rabbitmq/rabbitmq_variables.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>

#include "broker/config/host_name.h"
#include "broker/config/rabbitmq/advanced_config.h"
#include "broker/config/rabbitmq/rules.h"
#include "broker/config/rabbitmq/tls_keys.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

constexpr std::string_view prefix = "RABBITMQ_";
constexpr unsigned cluster_port_offset = 20000;

// The value is a comma-separated list of outputs. Unsupported outputs are replaced by the console.
void translate_logs(const Entry& entry, Entries& out) {
  std::string file = "false";
  bool console = false;
  for (const auto part : std::views::split(entry.value, ',')) {
    const std::string_view output = trim(std::string_view(part));
    const std::string_view kind = output.substr(0, output.find(':') + 1);
    const bool is_absent = kind == "syslog:" || kind == "exchange:" || kind == "journald:";
    if (is_absent)
      out.push_back({fmt::format("log.{}", kind.substr(0, kind.size() - 1)), "true", entry.place});
    if (is_absent || output.starts_with('-'))
      console = true;
    else if (!output.empty())
      file = output;
  }
  if (console) out.push_back({"log.console", "true", entry.place});
  out.push_back({entry.key, file, entry.place});
}

// As in RabbitMQ's official image, "0.4" and "40%" are fractions of memory, and "1024MiB" is a
// size.
std::string watermark_key(std::string_view value) {
  const auto factor = parse_factor(value);
  const bool is_part = factor && (*factor <= 1 || value.contains('.') || value.ends_with('%'));
  return is_part ? "vm_memory_high_watermark.relative" : "vm_memory_high_watermark.absolute";
}

}  // namespace

bool is_service_link(std::string_view name, std::string_view value) {
  const bool of_port =
      name.contains("_PORT_") &&
      (name.contains("_TCP_") || name.contains("_UDP_") || name.contains("_SCTP_"));
  return (name.contains("_PORT") && value.contains("p://")) || of_port ||
         name.ends_with("_SERVICE_HOST") || name.contains("_SERVICE_PORT") ||
         (name.contains("_ENV_") && !name.ends_with("_CONF_ENV_FILE")) ||
         (name.ends_with("_NAME") && value.starts_with('/'));
}

RabbitmqVariables::RabbitmqVariables(const Environment& environment) {
  for (const auto& [name, value] : environment)
    if (name.starts_with(prefix) && !value.empty() && !is_service_link(name, value))
      variables_[name.substr(prefix.size())] = {name, value, "environment "};
}

void RabbitmqVariables::add_env_file(const Entries& assignments) {
  std::map<std::string, Entry> last;
  for (const Entry& entry : assignments)
    last[entry.key.substr(entry.key.starts_with(prefix) ? prefix.size() : 0)] = entry;
  for (const auto& [name, entry] : last)
    if (!entry.value.empty()) variables_.emplace(name, entry);
}

const Entry* RabbitmqVariables::find(const std::string& name) const {
  const auto found = variables_.find(name);
  return found == variables_.end() ? nullptr : &found->second;
}

std::optional<Entry> RabbitmqVariables::take(const std::string& name) {
  auto found = variables_.extract(name);
  return found ? std::optional(std::move(found.mapped())) : std::nullopt;
}

void RabbitmqVariables::rename(const std::string& name, const std::string& other) {
  if (find(other)) return;
  if (auto entry = take(name)) variables_[other] = *std::move(entry);
}

std::string RabbitmqVariables::data_folder() const {
  if (const Entry* directory = find("MNESIA_DIR")) return directory->value + "/warren";
  const Entry* base = find("MNESIA_BASE");
  if (base == nullptr) {
    for (const char* name : {"DATA_DIR", "QUORUM_DIR", "STREAM_DIR"})
      if (const Entry* directory = find(name)) return directory->value + "/warren";
    return {};
  }
  // Several nodes share this directory.
  const Entry* node = find("NODENAME");
  return base->value + "/warren-" +
         (node ? node->value.substr(0, node->value.find('@')) : "rabbit");
}

std::string RabbitmqVariables::host() const {
  const Entry* is_long = find("USE_LONGNAME");
  return is_long && (is_long->value == "1" || parse_bool(is_long->value).value_or(false))
             ? long_host_name()
             : short_host_name();
}

Entries RabbitmqVariables::settings(Report& report) const {
  Entries out;
  for (const auto& [written, variable] : variables_) {
    const Rule& rule = *find_rule(variable_rules(), written);
    if (!follow(rule, variable, report)) continue;
    Entry entry{std::string(rule.key), variable.value, variable.place + variable.key + ": "};
    std::string name = written;
    if (rule.names.contains(' ') && !rule.key.empty() && name.ends_with("_FILE")) {
      name.resize(name.rfind('_'));
      auto text = read_value_file(variable.value);
      if (find(name)) text = std::unexpected(find(name)->key + " is set as well: remove one");
      if (!text) {
        report.problems.push_back(entry.place + text.error());
        continue;
      }
      entry.value = *std::move(text);
    }
    if (!name.ends_with("_ARGS"))
      translate(name, std::move(entry), out);
    else
      for (Entry& argument : read_erlang_arguments(entry.value, entry.place, report))
        out.push_back(std::move(argument));
  }
  return out;
}

void RabbitmqVariables::translate(const std::string& name, Entry entry, Entries& out) const {
  if (name.contains("SSL_")) return translate_tls_variable(name, std::move(entry), out);
  if (name == "NODE_PORT") return translate_listener(std::move(entry), out);
  if (name == "NODE_IP_ADDRESS" && !find("NODE_PORT") && !find("NODE_PORT_FILE"))
    return translate_listener({"listeners.tcp.default", "5672", entry.place}, out);
  if (name == "NODENAME" && !entry.value.contains('@')) entry.value += "@" + host();
  if (name == "VM_MEMORY_HIGH_WATERMARK") entry.key = watermark_key(entry.value);
  if (name == "LOGS") return translate_logs(entry, out);
  if (name == "MNESIA_BASE" && find("MNESIA_DIR")) return;
  if (entry.key == "data_dir") entry.value = data_folder();
  if (name == "DIST_PORT") entry.yields_to = "cluster.listener";
  if (name == "NODENAME" || name == "ERLANG_COOKIE" || name == "LOG_BASE" ||
      entry.key == "data_dir")
    entry.yields_to = entry.key;
  if (!entry.key.empty()) out.push_back(std::move(entry));
}

void RabbitmqVariables::translate_listener(Entry entry, Entries& out) const {
  const unsigned port = parse_port(entry.value).value_or(0) + cluster_port_offset;
  if (!find("DIST_PORT") && port > cluster_port_offset && port <= 65535)
    out.push_back({"distribution.listener.port_range.min", fmt::to_string(port), "",
                   Origin::variable, "cluster.listener"});
  if (const Entry* address = find("NODE_IP_ADDRESS"); address && address->value != "auto")
    entry.value = address->value + ":" + entry.value;
  entry.yields_to = "listeners.tcp";
  out.push_back(std::move(entry));
}

}  // namespace warren::config
