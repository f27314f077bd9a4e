// RabbitmqVariables: the RABBITMQ_… variables from the environment and rabbitmq-env.conf, and their
// translation to settings. Reads the files that the …_FILE variants name. Any thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "broker/config/entry.h"

namespace warren::config {

// Kubernetes and Docker links set such variables for each service, prefixed with its name.
bool is_service_link(std::string_view name, std::string_view value);

class RabbitmqVariables {
 public:
  explicit RabbitmqVariables(const Environment& environment);

  // The environment overrides the file.
  void add_env_file(const Entries& assignments);

  // `name` omits the RABBITMQ_ prefix. Returns null if the variable is not set.
  const Entry* find(const std::string& name) const;
  // Removes the variable and returns it.
  std::optional<Entry> take(const std::string& name);
  // Treats the variable `name` as `other`, unless that is set too.
  void rename(const std::string& name, const std::string& other);
  // Warren's folder in the first directory that a variable names for RabbitMQ's data, or empty.
  std::string data_folder() const;
  // The host part for a node that is named after its host.
  std::string host() const;

  // Also reports the variables that are ignored or refused.
  Entries settings(Report& report) const;

 private:
  void translate(const std::string& name, Entry entry, Entries& out) const;
  void translate_listener(Entry entry, Entries& out) const;

  std::map<std::string, Entry> variables_;
};

}  // namespace warren::config
