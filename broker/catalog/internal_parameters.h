// The internal parameters: what nodes store for each other in the catalog. They are never listed or
// exported. Give new state a typed command instead of a key here. docs/internals/storage-format.md
// has the same list. Pure values.
#pragma once

#include <string_view>

namespace warren::catalog {

constexpr const char* internal_component = "warren-internal";

// Followed by NODE/PROTOCOL. Owner: each node. Value: the address at which it accepts that
// protocol's clients. Lifetime: until the plugin is disabled.
inline constexpr char advertised_prefix[] = "advertised/";
// Owner: an operator. Value: the archive's URL and options. Lifetime: until the archive is stopped.
inline constexpr char archive_parameter[] = "archive";
// Owner: a backup. Value: a catalog index. While it keeps changing, compacted topics are not
// cleaned. Lifetime: never deleted.
inline constexpr char cleaner_pause_parameter[] = "backup/cleaner";
// Owner: a backup. Value: when the last complete backup ended, in seconds since the epoch.
// Lifetime: never deleted.
inline constexpr char last_backup_parameter[] = "backup/last";
// Owner: a backup. Value: the tokens of the backups for which no message is dead-lettered,
// shovelled or moved. Lifetime: until the backup ends, or stops renewing it.
inline constexpr char transfer_pause_parameter[] = "backup/pause";
// Owner: a backup. Value: a catalog index. While it keeps changing, nothing is regrouped.
// Lifetime: never deleted.
inline constexpr char regrouping_pause_parameter[] = "backup/regrouping";
// Owner: a backup. Value: the tokens of the backups for which Kafka's DeleteRecords is refused.
// Lifetime: until the backup ends, or stops renewing it.
inline constexpr char trim_pause_parameter[] = "backup/trims";
// Owner: the first metadata leader. Value: 5, if the cluster was bootstrapped at that level. Only
// nodes of that level read it. Lifetime: never deleted.
inline constexpr char bootstrap_level_parameter[] = "bootstrap-level";
// Followed by NODE/KIND/NAME. Owner: the HTTP API. Value: a catalog index, and why that node must
// close these connections. Lifetime: until a newer one needs its place.
inline constexpr std::string_view missed_closing_prefix = "closing/";
// Owner: the import at startup. Value: true once the default vhost has its default definitions.
// Lifetime: never deleted.
inline constexpr char seeded_vhost_parameter[] = "default-vhost-seeded";
// Followed by GROUP. Owner: the group's replicas, or an operator who gives it up. Value: unused;
// the key marks a group that cannot apply its log. Lifetime: until the group applies its log again.
inline constexpr char failure_mark_prefix[] = "failed_group/";
// Owner: the nodes that run links. Value: which node runs the links of each slot. Lifetime: never
// deleted.
inline constexpr char link_slots_parameter[] = "federation/slots";
// Owner: the import at startup. Value: true until the first import of a cluster that was
// bootstrapped with it has ended. Lifetime: never deleted.
inline constexpr char first_import_parameter[] = "first-import";
// Followed by /HOLDER/HOST/INCARNATION/NUMBER. Owner: the holder. Value: the transient queues for
// which it holds confirmed messages. Lifetime: until they are handed over, or an incarnation ends.
inline constexpr std::string_view held_mark_prefix = "held_messages";
// Owner: the import at startup. Value: the hash of the files that were imported last. Lifetime:
// until other files are imported.
inline constexpr char imported_hash_parameter[] = "imported-definitions";
// Owner: the import at startup. Value: the node that is importing. Lifetime: until the import ends.
inline constexpr char importer_parameter[] = "importing-node";
// Followed by QUEUE_ID. Owner: the HTTP API. Value: the node that moves the queue's messages.
// Lifetime: until the request ends.
inline constexpr std::string_view move_claim_prefix = "mover/";
// Followed by NODE. Owner: each node. Value: the plugins that an operator has enabled on it.
// Lifetime: while there are any.
inline constexpr char plugins_prefix[] = "plugins/";
// Followed by GROUP. Owner: the group's leader. Value: the number of forced recoveries, and the
// group's index after the latest. Lifetime: never deleted.
inline constexpr char recovered_group_prefix[] = "recovered_group/";
// Followed by KEY. Owner: a restore. Value: its progress, from which it resumes. Lifetime: until
// the restore is finished or abandoned.
inline constexpr char restore_journal_prefix[] = "restore/journal/";
// Owner: a full restore. Value: a catalog index that keeps changing. Lifetime: until the restore
// ends, or stops renewing it.
inline constexpr char restore_lease_parameter[] = "restore/lease";
// Owner: a restore from an archive. Value: the restored moment, in milliseconds since the epoch.
// While it exists, no shovel and no link runs. Lifetime: until an operator resumes them.
inline constexpr char paused_links_parameter[] = "restored/paused-links";
// Owner: a restore from an archive. Value: when and for how long the groups' time has stood still.
// Lifetime: never deleted.
inline constexpr char standstills_parameter[] = "restored/standstills";
// Followed by FINGERPRINT. Owner: the HTTP API. Value: the encrypted credentials of a session of
// the web UI. Lifetime: until the session ends.
inline constexpr std::string_view web_session_prefix = "session:";
// Followed by NODE/QUEUE/VHOST. Owner: that node. Value: unused; the key marks a server-named queue
// that no client knows yet. Lifetime: until the client is answered, or the incarnation ends.
inline constexpr char unanswered_mark_prefix[] = "unanswered_declare/";

// These are named in shovel/claim_names.h, shovel/stream_position.h and federation/link_record.h:
// - federation/record/ID. Owner: the node that runs the link. Value: what an exchange link has
//   declared at its upstream, with the passwords. Lifetime: until those resources are deleted.
// - shovel/VHOST/NAME. Owner: the node that runs the shovel. Value: its claim and status. Lifetime:
//   until the shovel is deleted.
// - static-shovel/NODE/NAME. Owner: that node. Value: the status of a static shovel. Lifetime:
//   until the shovel or the node is removed.
// - stream-position/CLAIM. Owner: the node that runs the shovel. Value: how far it has read its
//   source stream. Lifetime: until the shovel is deleted.

}  // namespace warren::catalog
