// Removes the deleted records from a saved batch within which its stream began. A restore may give
// the batch other offsets, so the stream's saved start cannot hide them. Blocking.
#pragma once

#include <optional>

#include "broker/ctl/backup/content_store.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/records/cleaning.h"

namespace warren::ctl::backup {

// Returns nothing if the record can be sent as it is. Otherwise the result has the whole body,
// including the parts.
Checked<std::optional<records::CleanedBatch>> cut_saved_batch(const queue::IndexRecord& record,
                                                              ContentStore& store);

}  // namespace warren::ctl::backup
