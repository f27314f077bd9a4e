// The features of level 4, each with the level that Snapshot::allows must be asked for before its
// formats are written. Pure values.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

// A leader lowers the dispatch marks of its queues, and reports what it has delivered.
constexpr Level exact_marks_level{4};
// The snapshot of a queue stores when its messages arrived.
constexpr Level arrival_times_level{4};
// Subscriptions and retained messages carry the epoch of their MQTT connection.
constexpr Level mqtt_fencing_level{4};
// The record of an MQTT session lists its queues and counts its subscriptions.
constexpr Level mqtt_inventory_level{4};
// Deleting the queue of an MQTT session with many subscriptions takes several commands.
constexpr Level stepwise_deletion_level{4};
// The commands and queries of replicated parts carry the id of their part.
constexpr Level replicated_parts_level{4};
// AMQP 0-9-1 transactions use the options of the commit protocol that they need.
constexpr Level amqp091_commits_level{4};
// A binding to an exchange that hashes can have another hash id than its queue's id.
constexpr Level hash_ids_level{4};
// A restored message carries its position, and its queue records how far the restore has come.
constexpr Level restore_positions_level{4};
// A queue may have x-order-key, and stores the keys of its messages.
constexpr Level order_keys_level{4};
// A policy may have the key delivery-limit-counts-nacks.
constexpr Level counted_nacks_level{4};
// A backup lists and restores the state of replicated parts.
constexpr Level saved_state_level{4};
// The pin of a group's leader ends when that node leaves the group.
constexpr Level lapsing_pins_level{4};
// The bootstrap command carries the permissions of the first user.
constexpr Level first_permissions_level{4};
// The catalog records the status of each node's static shovels.
constexpr Level static_shovels_level{4};
// The catalog records JMS client ids, and every node applies the filters of subscriptions.
constexpr Level jms_level{4};
// Operators can list the records of MQTT sessions.
constexpr Level session_listing_level{4};
// Every node records the history of charts. Below this level, the nodes that can do so already do.
constexpr Level recorded_history_level{4};
// A stored MQTT will names its user.
constexpr Level will_owners_level{4};
// An imported MQTT session's queues lose their x-expires when its client connects.
constexpr Level mqtt_imports_level{4};
// An operator can pause the deliveries of a queue.
constexpr Level pauses_level{4};
// A vhost may have the limit max-stored-bytes, and nodes report the bytes that it stores.
constexpr Level storage_limits_level{4};
// A leader answers scans of a queue, and applies changes of single messages.
constexpr Level message_admin_level{4};
// A queue can move to another group.
constexpr Level queue_moves_level{4};
// Streams store batches, have an index in pages, and are read from any replica.
constexpr Level log_engine_level{4};
// Streams serve as topics: record batches, their producers and groups, settings and the cleaner.
constexpr Level topics_level{4};
// Policies may federate, the catalog records links, and x-federation-upstream is an exchange type.
constexpr Level federation_level{4};

}  // namespace warren::catalog
