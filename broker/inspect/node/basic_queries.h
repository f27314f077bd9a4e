// Answers the queries about groups, limits, departures and single objects. None has a sampling, and
// each answer has one part. Any thread.
#pragma once

#include "broker/cluster/lane/lanes.h"
#include "broker/inspect/node/queries.h"
#include "broker/inspect/node/query_sources.h"

namespace warren::inspect {

constexpr bool is_basic_query(QueryKind asked) {
  return asked >= QueryKind::active_consumers && asked <= QueryKind::close_connection;
}

// `done` gets the encoded rows. REQUIRES: is_basic_query().
void answer_basic_query(const QuerySources& sources, const cluster::Lanes& lanes,
                        const Query& query, const QueryDone& done);

}  // namespace warren::inspect
