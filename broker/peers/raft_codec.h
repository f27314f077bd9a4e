// Raft's messages as proto/raft.proto has them. Pure: any thread.
#pragma once

#include <vector>

#include "broker/peers/slices.h"
#include "proto/raft.pb.h"
#include "raft/message.h"

namespace warren::peers {

// A RaftBatch, which shares the octets of the entries.
Slices encode_batch(const std::vector<raft::Message>& messages);
// Takes the octets out. A message of a kind that this build does not know is passed over.
std::vector<raft::Message> decode(proto::RaftBatch& in);

void encode(const raft::MemberId& member, proto::Member& out);
raft::MemberId decode(const proto::Member& in);
void encode(const raft::Entry& entry, proto::RaftEntry& out);
raft::Entry decode(proto::RaftEntry& in);

}  // namespace warren::peers
