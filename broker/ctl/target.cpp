// Where the node's HTTP API is.
#include <fmt/format.h>

#include <unistd.h>
#include <cstdlib>
#include <fstream>
#include <utility>

#include "broker/config/load.h"
#include "broker/config/sources/secret_files.h"
#include "broker/config/values.h"
#include "broker/ctl/options.h"

extern "C" char** environ;

namespace warren::ctl {

namespace {

std::string environment(const char* name) {
  const char* value = std::getenv(name);
  return value ? value : "";
}

// What overrides a warren.conf here as it does for the broker.
std::vector<std::pair<std::string, std::string>> whole_environment() {
  std::vector<std::pair<std::string, std::string>> all;
  for (char** variable = environ; variable && *variable; ++variable) {
    const std::string_view text = *variable;
    const std::size_t equals = text.find('=');
    if (equals != text.npos) all.emplace_back(text.substr(0, equals), text.substr(equals + 1));
  }
  return all;
}

// Where packages and images have it.
constexpr char usual_config[] = "/etc/warren/warren.conf";

std::expected<config::Settings, std::string> read_config(const std::string& path) {
  auto files = config::read_config_files(path);
  if (!files) return std::unexpected(files.error());
  return config::load({.files = *std::move(files),
                       .environment = whole_environment(),
                       .flags = {},
                       .is_for_tool = true});
}

constexpr std::string_view https_scheme = "https://";
constexpr std::uint16_t default_https_port = 15671;

// A certificate is more likely to cover the name than the address.
std::string management_host(const config::Settings& settings, bool https) {
  const std::string& host = (https ? settings.tls.management : settings.management).host;
  if (host != "0.0.0.0" && host != "::" && host != "127.0.0.1") return host;
  return https ? "localhost" : "127.0.0.1";
}

void use_configured_listener(const config::Settings& settings, Target& target) {
  const bool has_https = settings.tls.management.port != 0;
  if (has_https && !settings.tls.plain_management && !target.tls)
    target.tls = {.cacertfile = settings.tls.management_options.files.cacertfile};
  if (target.tls && !has_https) return;
  target.host = management_host(settings, target.tls.has_value());
  target.port = (target.tls ? settings.tls.management : settings.management).port;
}

std::optional<tls::ClientOptions> requested_tls(const Options& options, bool has_scheme) {
  const auto file = [&](const char* option, const char* variable) {
    return options.value(option).value_or(environment(variable));
  };
  const tls::ClientOptions given{.cacertfile = file("--cacertfile", "WARREN_CACERTFILE"),
                                 .certfile = file("--certfile", "WARREN_CERTFILE"),
                                 .keyfile = file("--keyfile", "WARREN_KEYFILE"),
                                 .server_name = options.value("--server-name").value_or("")};
  const bool is_implied = given != tls::ClientOptions() && options.value("--tls") != "false";
  return has_scheme || options.has("--tls") || is_implied ? std::optional(given) : std::nullopt;
}

// Of the node that is asked, if it is the one that this machine's configuration describes.
std::string find_data_dir(const Target& target, const std::string& config) {
  const bool has_usual = std::ifstream(usual_config).good();
  const std::string path = config.empty() && has_usual ? usual_config : config;
  config::Sources sources{.files = {}, .environment = whole_environment(), .flags = {}};
  if (!path.empty()) {
    auto files = config::read_config_files(path);
    if (!files) return "";
    sources.files = *std::move(files);
  }
  // A value may need a variable that only the node has.
  const config::Settings settings = config::read_settings(sources).settings;
  const bool https = target.port == settings.tls.management.port;
  if (!https && target.port != settings.management.port) return "";
  const bool is_here = target.host == "127.0.0.1" || target.host == "localhost" ||
                       target.host == "::1" || target.host == management_host(settings, https);
  return is_here ? settings.data_dir : "";
}

bool is_this_machine(std::string_view host) {
  char name[256] = {};
  ::gethostname(name, sizeof name - 1);
  const std::string_view own = name;
  return host == own || host == own.substr(0, own.find('.'));
}

// What of -n says where the node is; empty: on this machine. To RabbitMQ's tools a word is a name.
std::string place_of(const Options& options, const std::string& node) {
  const std::size_t at = node.find('@');
  if (at == node.npos) return options.as_rabbitmq() && is_bare_name(node) ? "" : node;
  const std::string place = node.substr(at + 1);
  return options.as_rabbitmq() && is_this_machine(place) ? "" : place;
}

// Kubernetes sets it to the AMQP address of a service named warren.
std::string port_of_environment() {
  const std::string text = environment("WARREN_PORT");
  return text.starts_with("tcp://") ? "" : text;
}

}  // namespace

bool is_bare_name(std::string_view node) {
  return node.find_first_of("@:.") == node.npos && node != "localhost" &&
         !config::parse_number(node);
}

std::expected<Target, std::string> find_target(const Options& options, const std::string& config,
                                               unsigned port) {
  Target target = options.target;
  const std::string node = options.node.empty() ? environment("WARREN_NODE") : options.node;
  const bool has_scheme = node.starts_with(https_scheme);
  target.tls = requested_tls(options, has_scheme);
  if (target.tls) {
    target.host = "localhost";
    target.port = default_https_port;
  }
  const std::string path = config.empty() ? environment("WARREN_CONFIG") : config;
  if (!path.empty()) {
    const auto settings = read_config(path);
    if (!settings) return std::unexpected(settings.error());
    use_configured_listener(*settings, target);
  }
  std::string place = has_scheme ? node.substr(https_scheme.size()) : place_of(options, node);
  if (has_scheme && place.ends_with('/')) place.pop_back();
  // The installed node may have left the usual port to another broker.
  if (path.empty() && place.empty() && port == 0 && port_of_environment().empty()) {
    if (const auto installed = read_config(usual_config))
      use_configured_listener(*installed, target);
  }
  if (!place.empty()) {
    // host:port, host, or a port alone.
    const auto endpoint = config::parse_endpoint(place, "127.0.0.1", target.port);
    if (!endpoint) return std::unexpected(fmt::format("node {}", endpoint.error()));
    target.host = endpoint->host;
    target.port = endpoint->port;
  }
  if (port == 0) {
    const std::string text = port_of_environment();
    const auto number = config::parse_number(text);
    if (!text.empty() && (!number || *number > 65535)) {
      return std::unexpected(fmt::format("WARREN_PORT '{}' is not a port", text));
    }
    port = text.empty() ? 0 : static_cast<unsigned>(*number);
  }
  if (port != 0) target.port = static_cast<std::uint16_t>(port);
  target.is_socket_only = !target.data_dir.empty() && path.empty() && place.empty() && port == 0;
  if (target.user.empty()) target.user = environment("WARREN_USER");
  if (target.password.empty()) target.password = environment("WARREN_PASSWORD");
  if (const std::string file = environment("WARREN_PASSWORD_FILE");
      target.password.empty() && !file.empty()) {
    const auto password = config::read_value_file(file);
    if (!password) return std::unexpected("WARREN_PASSWORD_FILE: " + password.error());
    target.password = *password;
  }
  target.token = options.value("--token").value_or(environment("WARREN_TOKEN"));
  if (target.token.find_first_of(" \r\n") != std::string::npos)
    return std::unexpected("the token contains a space or a line break: give only the token");
  // A token is also a password, for commands that connect over AMQP.
  if (target.password.empty()) target.password = target.token;
  // Who says who they are has that user's rights.
  const bool is_somebody = !target.user.empty() || !target.password.empty();
  if (target.data_dir.empty() && !is_somebody) target.data_dir = find_data_dir(target, path);
  if (target.user.empty()) target.user = "guest";
  if (target.password.empty()) target.password = "guest";
  return target;
}

}  // namespace warren::ctl
