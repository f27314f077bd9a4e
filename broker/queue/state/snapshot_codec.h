// Encodes and decodes the snapshot of a Machine: one chunk for the group and one for each queue.
// Indexes and reference counts are not stored; decoding rebuilds them. Pure.
#pragma once

#include <string>
#include <string_view>

#include "broker/queue/state/machine_state.h"
#include "broker/queue/state/queue_record.h"

namespace warren::queue {

std::string encode_group_chunk(const MachineState& state);
std::string encode_queue_chunk(const QueueRecord& record);

// Decode the group's chunk into an empty state, then each queue's. False if a chunk is malformed.
bool decode_group_chunk(std::string_view bytes, MachineState& state);
bool decode_queue_chunk(std::string_view bytes, MachineState& state, LevelLists omitted = {});

}  // namespace warren::queue
