// Defines the metrics and where their values are in the readings. Names that begin with rabbitmq_
// have the labels and types of RabbitMQ's plugin; docs/monitor/prometheus.md lists the differences.
// Pure: any thread. The readings outlive the page.
#pragma once

#include <string_view>

#include "broker/protocols/prometheus/page.h"
#include "broker/protocols/prometheus/readings.h"

namespace warren::prometheus {

// The label queue_type.
std::string_view name_of(metrics::QueueType type);

void add_node_families(Page& page, const Readings& readings);
void add_queue_families(Page& page, const Readings& readings);
void add_ledger_families(Page& page, const Readings& readings);
void add_age_families(Page& page, const Readings& readings);
void add_stream_families(Page& page, const Readings& readings);
void add_kafka_families(Page& page, const Readings& readings);
void add_cleaner_families(Page& page, const Readings& readings);
void add_archive_families(Page& page, const Readings& readings);
void add_retained_families(Page& page, const Readings& readings);
void add_control_families(Page& page, const Readings& readings);
void add_usage_families(Page& page, const Readings& readings);
void add_federation_families(Page& page, const Readings& readings);
void add_client_families(Page& page, const Readings& readings);
void add_replication_families(Page& page, const Readings& readings);

inline void add_families(Page& page, const Readings& readings) {
  add_node_families(page, readings);
  add_replication_families(page, readings);
  add_client_families(page, readings);
  add_queue_families(page, readings);
  add_ledger_families(page, readings);
  add_age_families(page, readings);
  add_stream_families(page, readings);
  add_kafka_families(page, readings);
  add_cleaner_families(page, readings);
  add_archive_families(page, readings);
  add_retained_families(page, readings);
  add_control_families(page, readings);
  add_usage_families(page, readings);
  add_federation_families(page, readings);
}

}  // namespace warren::prometheus
