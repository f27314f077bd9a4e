// Entry: one "key = value" from any source, before it is checked. Report: what a reader has to say
// of its source. Pure values: any thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace warren::config {

enum class Origin : std::uint8_t {
  warren_file,
  rabbitmq_file,  // rabbitmq.conf and its conf.d
  erlang,         // advanced.config, where RabbitMQ takes any key
  variable,       // or a flag
};

struct Entry {
  std::string key;
  std::string value;
  std::string place;  // what a line about it begins with: "warren.conf:3: "
  Origin origin = Origin::variable;
  // Not empty: it counts only if no firm entry has its key, or one that begins with this.
  std::string yields_to;
  bool quoted = false;  // it stood in single quotes
};

using Entries = std::vector<Entry>;  // a later one overrides
using Environment = std::map<std::string, std::string>;

// A problem or a notice begins with its place.
struct Report {
  std::vector<std::string> files;     // that were read
  std::vector<std::string> problems;  // they stop the start
  std::vector<std::string> notices;
};

}  // namespace warren::config
