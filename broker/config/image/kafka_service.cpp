#include "broker/config/image/kafka_service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <map>
#include <string_view>
#include <system_error>
#include <utility>

#include "broker/config/host_name.h"
#include "broker/config/plugins/kafka/kafka_plugin.h"
#include "broker/config/plugins/plugin_listeners.h"
#include "broker/config/rabbitmq/rabbitmq_variables.h"
#include "broker/config/table.h"
#include "broker/config/values.h"

namespace warren::config {

namespace {

// Where the images of Apache, Confluent, Strimzi, Bitnami, Debezium and Redpanda keep their data.
constexpr std::string_view kafka_data_paths[] = {"/bitnami/kafka",
                                                 "/bitnami/kafka/data",
                                                 "/kafka",
                                                 "/kafka/data",
                                                 "/opt/kafka/data",
                                                 "/tmp/kafka-logs",
                                                 "/tmp/kraft-combined-logs",
                                                 "/tmp/kraft-broker-logs"};

bool is_kafka_data_path(std::string_view path) {
  return is_within(path, "/var/lib/kafka") || is_within(path, "/var/lib/redpanda") ||
         std::ranges::count(kafka_data_paths, path) != 0;
}

// These configure a broker. Names such as KAFKA_HOST and KAFKA_PORT are common in its clients too.
constexpr const char* kafka_broker_variables[] = {
    "LISTENERS", "ADVERTISED_LISTENERS", "ADVERTISED_HOST_NAME", "ADVERTISED_PORT",   "NODE_ID",
    "BROKER_ID", "PROCESS_ROLES",        "ENABLE_KRAFT",         "ZOOKEEPER_CONNECT", "LOG_DIRS"};

struct KafkaVariable {
  std::string name, value;  // both are empty if it is not set
};

// Bitnami's names have the prefix KAFKA_CFG_.
KafkaVariable kafka_variable(const Environment& environment, const std::string& suffix) {
  for (const char* start : {"KAFKA_CFG_", "KAFKA_"})
    if (const auto found = environment.find(start + suffix);
        found != environment.end() && !trim(found->second).empty() &&
        !is_service_link(found->first, found->second))
      return {found->first, std::string(trim(found->second))};
  return {};
}

struct KafkaListener {
  std::string name;  // in lower case
  Endpoint address;  // the host may be empty. Port 0: the text is invalid
};

// `text` is like "INTERNAL://kafka:29092".
KafkaListener parse_kafka_listener(const std::string& text) {
  const std::size_t scheme = text.find("://");
  const std::size_t colon = text.rfind(':');
  if (scheme == std::string::npos || colon == scheme) return {};
  const std::string host = without_brackets(text.substr(scheme + 3, colon - scheme - 3));
  return {lower(text.substr(0, scheme)),
          {host == "0.0.0.0" || host == "::" ? "" : host,
           parse_port(text.substr(colon + 1)).value_or(0)}};
}

std::string setting_advice(const std::string& suffix, const std::string& value) {
  const std::string key = kafka_plugin.key(suffix);
  return fmt::format("{} ({}={})", key, environment_name(key), value);
}

// Compares the listeners in Kafka's variables with those in Warren's settings.
class KafkaListenerCheck {
 public:
  KafkaListenerCheck(const Settings& settings, const Environment& environment)
      : environment_(environment),
        open_(advertised_listeners(settings, kafka_plugin, Transport::tcp)),
        bound_(kafka_variable(environment, "LISTENERS")),
        advertised_(kafka_variable(environment, "ADVERTISED_LISTENERS")) {
    if (advertised_.value.empty()) read_host_and_port();
    for (const std::string& pair : words(lower(value_of("LISTENER_SECURITY_PROTOCOL_MAP"))))
      if (const auto parts = split(pair, ':'); parts.size() == 2)
        protocols_.emplace(trim(parts[0]), trim(parts[1]));
  }

  // Empty if Warren has them all. Otherwise it names the settings for all, because one of them
  // would replace the default listener.
  std::string problem() const {
    const KafkaVariable& variable = bound_.value.empty() ? advertised_ : bound_;
    std::vector<std::string> controllers = words(lower(value_of("CONTROLLER_LISTENER_NAMES")));
    controllers.emplace_back("controller");
    std::vector<std::string> missing, advice;
    for (const std::string& text : words(variable.value)) {
      const KafkaListener listener = parse_kafka_listener(text);
      if (std::ranges::count(controllers, listener.name) != 0) continue;
      if (!is_served(listener)) missing.push_back(text);
      add_advice(listener, advice);
    }
    if (missing.empty()) return {};
    return fmt::format(
        "environment {}: Warren does not apply Kafka's variables, and would not serve {} as Kafka "
        "does. Replace Kafka's variables for listeners by these settings:\n  {}",
        variable.name, fmt::join(missing, ", "), fmt::join(advice, "\n  "));
  }

 private:
  std::string value_of(const std::string& suffix) const {
    return kafka_variable(environment_, suffix).value;
  }

  // The variables from before Kafka had named listeners.
  void read_host_and_port() {
    const KafkaVariable host = kafka_variable(environment_, "ADVERTISED_HOST_NAME");
    const KafkaVariable port = kafka_variable(environment_, "ADVERTISED_PORT");
    if (host.value.empty() && port.value.empty()) return;
    const std::string own_port = value_of("PORT").empty() ? "9092" : value_of("PORT");
    advertised_ = {
        host.value.empty() ? port.name : host.name,
        fmt::format("PLAINTEXT://{}:{}", host.value, port.value.empty() ? own_port : port.value)};
    if (bound_.value.empty()) bound_ = {advertised_.name, "PLAINTEXT://:" + own_port};
  }

  Endpoint advertised_for(const KafkaListener& listener) const {
    for (const std::string& text : words(advertised_.value))
      if (const KafkaListener other = parse_kafka_listener(text); other.name == listener.name)
        return other.address;
    return listener.address;
  }

  std::string protocol_of(const KafkaListener& listener) const {
    const auto mapped = protocols_.find(listener.name);
    return mapped != protocols_.end() ? mapped->second : listener.name;
  }
  bool has_tls(const KafkaListener& listener) const {
    return protocol_of(listener) == "ssl" || protocol_of(listener) == "sasl_ssl";
  }
  bool has_sasl(const KafkaListener& listener) const {
    return protocol_of(listener).starts_with("sasl_");
  }
  // Kafka's images listen on all addresses if only the advertised listeners are given.
  bool is_local(const KafkaListener& listener) const {
    return !bound_.value.empty() && is_loopback_host(listener.address.host);
  }

  // Kafka's users and certificates cannot be compared with Warren's, so only plain listeners are.
  bool is_served(const KafkaListener& listener) const {
    const Endpoint told = advertised_for(listener);
    const auto is_same = [&](const AdvertisedListener& own) {
      return own.bound.port == listener.address.port &&
             is_loopback_host(own.bound.host) == is_local(listener) &&
             own.address.port == told.port && (told.host.empty() || own.address.host == told.host);
    };
    return !has_tls(listener) && !has_sasl(listener) && std::ranges::any_of(open_, is_same);
  }

  void add_advice(const KafkaListener& listener, std::vector<std::string>& lines) const {
    const Endpoint& bound = listener.address;
    if (bound.port == 0) {
      lines.emplace_back("kafka.listeners.tcp.NAME and kafka.advertised_listeners.tcp.NAME");
      return;
    }
    std::string name = (has_tls(listener) ? "ssl." : "tcp.") + listener.name;
    std::ranges::replace(name, '-', '_');
    lines.push_back(setting_advice("listeners." + name,
                                   is_local(listener) ? bound.text() : fmt::to_string(bound.port)));
    if (const Endpoint told = advertised_for(listener);
        !told.host.empty() || told.port != bound.port)
      lines.push_back(
          setting_advice("advertised_listeners." + name,
                         Endpoint{told.host.empty() ? "HOST" : told.host, told.port}.text()));
    if (has_tls(listener)) lines.emplace_back("ssl_options, for the certificates");
    if (has_sasl(listener))
      lines.push_back(setting_advice("allow_anonymous", "false") +
                      ", with default_user and default_pass in place of guest");
  }

  const Environment& environment_;
  const std::vector<AdvertisedListener> open_;
  KafkaVariable bound_, advertised_;
  std::map<std::string, std::string> protocols_;  // by listener; both in lower case
};

// The mount points of the writable volumes that are directories.
std::vector<std::string> directory_volumes(const Volumes& volumes) {
  std::vector<std::string> paths;
  for (const MountPoint& mount : volumes.mounts()) {
    const auto contains_mount = [&](std::string_view path) { return is_within(mount.path, path); };
    std::error_code error;
    if (volumes.volume_of(mount.path) == mount.path &&
        std::ranges::none_of(std::array{"/dev", "/proc", "/sys"}, contains_mount) &&
        std::filesystem::is_directory(volumes.on_disk(mount.path), error))
      paths.push_back(mount.path);
  }
  return paths;
}

// The mount point of a writable volume that is meant for Kafka's data, or an empty string.
std::string find_kafka_volume(const Environment& environment, const Volumes& volumes) {
  for (const char* suffix : {"LOG_DIRS", "LOG_DIR"})
    for (const std::string& directory : words(kafka_variable(environment, suffix).value))
      if (std::string volume =
              volumes.volume_of(std::filesystem::path(directory).lexically_normal());
          !volume.empty())
        return volume;
  for (const std::string& path : directory_volumes(volumes))
    if (is_kafka_data_path(path) || !volumes.find_kafka_data(path).empty()) return path;
  return {};
}

// Returns an empty string if no volume has Kafka's data.
std::string adjacent_data_problem(const Environment& environment, const Volumes& volumes) {
  std::vector<std::string> places = directory_volumes(volumes);
  for (const char* suffix : {"LOG_DIRS", "LOG_DIR"})
    std::ranges::copy(words(kafka_variable(environment, suffix).value), std::back_inserter(places));
  for (const std::string& place : places)
    if (const std::string data = volumes.find_kafka_data(place); !data.empty())
      return fmt::format(
          "{} contains Kafka's data, which Warren cannot read. This node would start without its "
          "topics and offsets. Remove that volume from this container. To keep its records, run "
          "Kafka on it in another container, and run 'warrenctl move_from' (see "
          "docs/migrate/kafka.md). If this node is not meant to replace Kafka, set {}",
          data, setting_advice("enabled", "false"));
  return {};
}

// Bitnami's images of Kafka and RabbitMQ both have their volume at /bitnami.
bool has_only_bitnamis_login(const Settings& settings) {
  return settings.plugins[kafka_plugin].enabled && settings.definitions_path.empty() &&
         settings.default_pass == "bitnami" &&
         std::ranges::count(settings.loopback_users, settings.default_user) != 0;
}

// Returns an empty string if the store is on a volume of its own, or Kafka has none.
std::string kafka_volume_problem(const Settings& settings, const Environment& environment,
                                 const Volumes& volumes) {
  std::error_code error;
  const std::string directory =
      std::filesystem::absolute(settings.data_dir, error).lexically_normal();
  const std::string own = volumes.volume_of(directory);
  const std::string volume = own.empty() ? find_kafka_volume(environment, volumes) : own;
  if (volume.empty()) return {};
  if (settings.image.is_first_start)
    for (const std::string& place : {volume, own.empty() ? volume : directory})
      if (const std::string data = volumes.find_kafka_data(place); !data.empty())
        return fmt::format(
            "{} contains Kafka's data, which Warren cannot read. This node would start without its "
            "topics and offsets. Run Kafka on this volume and Warren on a new one at {}, and run "
            "'warrenctl move_from' (see docs/migrate/kafka.md)",
            data, image_data_dir);
  if (settings.image.is_first_start && own == "/bitnami" && has_only_bitnamis_login(settings))
    return fmt::format(
        "/bitnami is taken for the volume of Bitnami's RabbitMQ, whose default user can connect "
        "only from loopback, so Kafka's clients could not log in. Mount the volume at {} instead",
        image_data_dir);
  if (!own.empty()) return {};
  return fmt::format(
      "{} is a volume for Kafka's data, but Warren's data_dir is {}, which is lost with the "
      "container. {} at {} instead",
      volume, directory,
      settings.image.is_first_start
          ? "Mount the volume"
          : "Save that directory with 'docker cp' before you remove the container, and mount the "
            "copy",
      image_data_dir);
}

// Returns the evidence that the container should serve Kafka clients, to start an error message.
std::string find_kafka_sign(const Environment& environment, const Volumes& volumes) {
  for (const char* suffix : kafka_broker_variables)
    if (const KafkaVariable variable = kafka_variable(environment, suffix); !variable.name.empty())
      return fmt::format("environment {}: ", variable.name);
  for (const MountPoint& mount : volumes.mounts())
    if (mount.path.ends_with("/server.properties") || is_kafka_data_path(mount.path))
      return mount.path + ": ";
  return {};
}

}  // namespace

std::vector<std::string> check_kafka_service(const Settings& settings,
                                             const Environment& environment,
                                             const Volumes& volumes) {
  std::vector<std::string> problems;
  if (std::string problem = kafka_volume_problem(settings, environment, volumes); !problem.empty())
    problems.push_back(std::move(problem));
  const PluginListeners& kafka = settings.plugins[kafka_plugin];
  // The variables are meant for another service then, as in a shared env_file.
  if (kafka.is_explicit && !kafka.enabled) return problems;
  if (problems.empty() && settings.image.is_first_start)
    if (std::string problem = adjacent_data_problem(environment, volumes); !problem.empty())
      problems.push_back(std::move(problem));
  if (const std::string sign = find_kafka_sign(environment, volumes);
      !sign.empty() && !kafka.enabled)
    problems.push_back(fmt::format(
        "{}this container is set up for Kafka, but Warren would not listen for Kafka's clients. "
        "Set {}, or set it to false if this node is not meant to serve them",
        sign, setting_advice("enabled", "true")));
  if (std::string problem = KafkaListenerCheck(settings, environment).problem(); !problem.empty())
    problems.push_back(std::move(problem));
  return problems;
}

}  // namespace warren::config
