// RabbitmqVariables: the RABBITMQ_… variables of the environment and of rabbitmq-env.conf, and the
// settings that they stand for. Reads the files that the …_FILE forms name. Any thread.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "broker/config/entry.h"

namespace warren::config {

// Kubernetes and Docker's links set such variables for each service, after its name.
bool is_service_link(std::string_view name, std::string_view value);

class RabbitmqVariables {
 public:
  explicit RabbitmqVariables(const Environment& environment);

  // The environment overrides the file.
  void add_env_file(const Entries& assignments);

  // By its name without RABBITMQ_; null if it is not set.
  const Entry* find(const std::string& name) const;
  // Of a node that is named after it.
  std::string host() const;

  // Reports those that are passed over or refused.
  Entries settings(Report& report) const;

 private:
  void translate(const std::string& name, Entry entry, Entries& out) const;
  void translate_listener(Entry entry, Entries& out) const;

  std::map<std::string, Entry> variables_;
};

}  // namespace warren::config
