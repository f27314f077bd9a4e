// Decides which commands give a topic the definition that it has in Kafka. Pure: any thread.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "broker/catalog/commands/command.h"
#include "broker/catalog/snapshot.h"
#include "broker/config/settings.h"

namespace warren::http {

struct SourceTopic {
  std::string vhost, name, source;
  std::uint64_t partitions = 0, replication_factor = 0;
  boost::json::value settings, inherited;  // its own, and its broker's defaults
  bool has_diverged = false;
};

struct TopicImport {
  std::vector<catalog::Command> commands;
  boost::json::array notes, omitted;  // sentences for the operator
  // The lowest limits of its partitions, including those of policies.
  std::uint64_t max_bytes = INT64_MAX, max_age_ms = INT64_MAX, max_compacted_bytes = INT64_MAX;
};

// REQUIRES: a topic of that name is empty, or a copy of that source. An error is the refusal.
std::expected<TopicImport, std::string> plan_topic_import(const catalog::Snapshot& catalog,
                                                          const config::Settings& node,
                                                          const SourceTopic& wanted,
                                                          std::uint64_t now_ms);

}  // namespace warren::http
