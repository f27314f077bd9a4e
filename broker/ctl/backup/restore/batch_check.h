// Refuses a restore, before it changes anything, if its target cannot store a stream's batches.
#pragma once

#include <cstddef>
#include <set>

#include "broker/ctl/backup/cluster_api.h"
#include "broker/ctl/backup/restore/saved_records.h"

namespace warren::ctl::backup {

// Whether a queue's row of the HTTP API is that of a stream that can store batches.
bool takes_batches(const boost::json::value& queue);

// `other_queues` are the existing targets, by Destination::target, that take no batches. It reads
// contents only if there are such, or if the cluster's upgrade is not finished. Blocking.
Checked<> check_batches(const Options& options, const SavedRecords& records,
                        const std::set<std::size_t>& other_queues);

}  // namespace warren::ctl::backup
