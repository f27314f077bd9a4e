// Finds all that a node is told, in Warren's places and in RabbitMQ's, and puts it in the order in
// which it overrides. Reads files. Any thread.
#pragma once

#include <string>

#include "broker/config/entry.h"
#include "broker/config/load.h"

namespace warren::config {

struct Gathered {
  Entries entries;
  bool from_rabbitmq = false;  // one of its files was read
  std::string rabbitmq_host;   // what RabbitMQ would call this host
};

Gathered gather(const Sources& sources, Report& report);

}  // namespace warren::config
