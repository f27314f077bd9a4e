// SessionStreams: the leader's ends of the sessions' streams, through which its parts reply. A part
// of QueueLeader; pure.
#pragma once

#include <map>
#include <variant>

#include "broker/queue_group/codec/stream_codec.h"
#include "broker/session/host_stream.h"

namespace warren::queue_group {

// Identifies a request that awaits a reply. The reply is dropped if the stream has ended since.
struct Requester {
  SessionId session;
  session::StreamEpoch epoch;
  session::RequestId id;
};

struct SessionStreams {
  struct Stream {
    session::HostStream end;
    bool attached = false;  // the session is attached to the dispatcher
  };
  std::map<SessionId, Stream> all;

  Stream* find(SessionId session) {
    const auto at = all.find(session);
    return at == all.end() ? nullptr : &at->second;
  }
  void reply(const Requester& to, const StreamReply& reply) {
    if (Stream* stream = find(to.session))
      stream->end.reply(
          to.epoch, to.id, encode_reply(reply),
          std::holds_alternative<PartReply>(reply) || std::holds_alternative<ScanReply>(reply));
  }
};

}  // namespace warren::queue_group
