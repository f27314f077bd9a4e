// The members "replication_factor" and "replica_assignment" of a saved topic. They are not among
// its settings, so that a version which does not know them can import the file. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <boost/json/value.hpp>

#include "broker/base/result.h"
#include "broker/catalog/topics/topic_commands.h"

namespace warren::http {

void save_replicas(const catalog::TopicDefinition& definition, boost::json::object& row);
// Adds them to the definition. They may come from a larger cluster. Error: 406.
Result<void> read_saved_replicas(const boost::json::value& row,
                                 catalog::TopicDefinition& definition);

}  // namespace warren::http
