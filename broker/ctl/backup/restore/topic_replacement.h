// Deletes a topic that a client has created under the name of the one to restore. Its records are
// first copied to another topic. Blocking. docs/internals/decisions/0063-leader-epochs.md.
#pragma once

#include <cstdint>
#include <string>

#include "broker/ctl/backup/restore/restore_journal.h"

namespace warren::ctl::backup {

// The name of the copy, for a restore that began at this time.
std::string replaced_topic_name(const std::string& topic, std::uint64_t started_ms);

// It can be repeated after a failure. REQUIRES: the selected topic's name is locked, and the
// restore has not declared it yet.
Checked<> make_way_for_topic(const Options& options, const RestoreJournal& journal,
                             const Selection& selection, const std::string& copy_name);

}  // namespace warren::ctl::backup
