// The messages of sessions as proto/cluster.proto has them. Pure: any thread.
#pragma once

#include "broker/peers/slices.h"
#include "broker/session/messages.h"
#include "proto/cluster.pb.h"

namespace warren::peers {

// To SessionFrames, which share the payload's octets.
void add_frame(const session::Addressed<session::ToHost>& frame, Slices& frames);
void add_frame(const session::Addressed<session::ToClient>& frame, Slices& frames);

// These take the octets out. A frame of a kind that this build does not know is passed over.
session::ToHosts decode_to_hosts(proto::SessionFrames& in);
session::ToClients decode_to_clients(proto::SessionFrames& in);

}  // namespace warren::peers
