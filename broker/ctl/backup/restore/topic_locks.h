// Keeps clients away from the topics and streams that a restore writes, and then raises their
// leader epochs. Blocking. docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>

#include "broker/ctl/backup/restore/restore_journal.h"

namespace warren::ctl::backup {

// Each of `names` has the vhost and the name of a topic or a stream. The locks end with the
// journal.
Checked<> lock_names(const Options& options, const RestoreJournal& journal,
                     const boost::json::array& names);
// The streams that have these names now accept all protocols but Kafka's, even while locked.
Checked<> permit_writes(const Options& options, const RestoreJournal& journal,
                        const boost::json::array& names);

// The streams whose offsets the plan brings back. A restore that appends truncates nothing.
boost::json::array truncated_streams(const RestorePlan& plan);

Checked<> lock_topics(const Options& options, const RestoreJournal& journal,
                      const RestorePlan& plan);
Checked<> start_epochs(const Options& options, const RestorePlan& plan, std::uint64_t started_ms);

}  // namespace warren::ctl::backup
