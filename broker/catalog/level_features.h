// What the released feature levels contain, as far as a replicated part must still tell them apart:
// a stored entry keeps the result that it had at its own level. Front ends never ask for these,
// because they serve only from minimum_level on (level_table.h). The open level is in level_6.h,
// and docs/internals/storage-format.md has the formats. Pure values.
#pragma once

#include "broker/catalog/levels.h"

namespace warren::catalog {

// Level 2.

// Replicas are placed and moved, nodes are removed, and a lost quorum is recovered.
constexpr Level layout_level{2};
// The catalog has parameters, and the metadata of vhosts.
constexpr Level metadata_level{2};

// Level 3.

// Vhosts and users have ids.
constexpr Level account_ids_level{3};
// Commands and entries may be compressed.
constexpr Level compression_level{3};
// The catalog stores MQTT subscriptions.
constexpr Level mqtt_subscriptions_level{3};
// A vhost has a store of retained messages.
constexpr Level retained_level{3};
// Queues and leaders are spread over reactors, and replicas are balanced by size.
constexpr Level spread_level{3};
// A queue group may enable timers for its streams.
constexpr Level stream_timers_level{3};
// The exchanges for events and logs may be declared, although their names begin with "amq.".
constexpr Level system_exchanges_level{3};

// Level 4.

// A leader lowers the dispatch marks of its queues, and reports what it has delivered.
constexpr Level exact_marks_level{4};
// The snapshot of a queue stores when its messages arrived.
constexpr Level arrival_times_level{4};
// Subscriptions and retained messages carry the epoch of their MQTT connection.
constexpr Level mqtt_fencing_level{4};
// Deleting the queue of an MQTT session with many subscriptions takes several commands.
constexpr Level stepwise_deletion_level{4};
// The commands and queries of replicated parts carry the id of their part.
constexpr Level replicated_parts_level{4};
// A binding to an exchange that hashes can have another hash id than its queue's id.
constexpr Level hash_ids_level{4};
// A queue may have x-order-key, and stores the keys of its messages.
constexpr Level order_keys_level{4};
// A policy may have the key delivery-limit-counts-nacks.
constexpr Level counted_nacks_level{4};
// A backup lists and restores the state of replicated parts.
constexpr Level saved_state_level{4};
// The pin of a group's leader ends when that node leaves the group.
constexpr Level lapsing_pins_level{4};
// The catalog records JMS client ids, and every node applies the filters of subscriptions.
constexpr Level jms_level{4};
// An imported MQTT session's queues lose their x-expires when its client connects.
constexpr Level mqtt_imports_level{4};
// An operator can pause the deliveries of a queue.
constexpr Level pauses_level{4};
// A vhost may have the limit max-stored-bytes, and nodes report the bytes that it stores.
constexpr Level storage_limits_level{4};
// A queue can move to another group.
constexpr Level queue_moves_level{4};
// Streams store batches, have an index in pages, and are read from any replica.
constexpr Level log_engine_level{4};
// Streams serve as topics: record batches, their producers and groups, settings and the cleaner.
constexpr Level topics_level{4};
// Policies may federate, the catalog records links, and x-federation-upstream is an exchange type.
constexpr Level federation_level{4};

// Level 5.

// A queue with x-consumer-disconnected-timeout records its exclusive use, and the messages that
// filters have selected.
constexpr Level consumer_marks_level{5};
// The catalog places no queue in a group that is marked as failed.
constexpr Level failed_groups_level{5};
// The records of an existing shovel cannot be deleted.
constexpr Level guarded_shovel_records_level{5};
// CreateTopic marks its exchange as a topic's.
constexpr Level guarded_topics_level{5};
// The catalog keeps the leader epochs of topics.
constexpr Level leader_epochs_level{5};
// An entry may list streams that take no new producers.
constexpr Level producer_shares_level{5};
// A stream records when the offset of a consumer was reset.
constexpr Level recorded_resets_level{5};
// Every node repeats a declaration whose queue is being deleted, so a leader may answer that such a
// queue is gone. Every leader also checks Seal::if_expired.
constexpr Level redeclaration_level{5};
// The rows of streams may be regrouped.
constexpr Level regrouping_level{5};
// The weight of a repeated binding counts once against its exchange's limit.
constexpr Level repeated_weight_level{5};
// Users may have SCRAM keys.
constexpr Level scram_level{5};
// Producers may use transactions in streams.
constexpr Level stream_transactions_level{5};
// The end of a node's incarnation deletes the server-named queues that no client knows of.
constexpr Level unanswered_marks_level{5};

}  // namespace warren::catalog
