// Streams: the leader's ends of the sessions' streams, by which its parts answer. A part of
// QueueLeader; pure.
#pragma once

#include <map>
#include <variant>

#include "broker/queue_group/stream_codec.h"
#include "broker/session/host_stream.h"

namespace warren::queue_group {

// Who waits for an answer. One to a stream that has ended since is dropped.
struct Asker {
  SessionId session;
  session::StreamEpoch epoch;
  session::RequestId id;
};

struct Streams {
  struct Stream {
    session::HostStream end;
    bool attached = false;  // the dispatcher knows it
  };
  std::map<SessionId, Stream> all;

  Stream* find(SessionId session) {
    const auto at = all.find(session);
    return at == all.end() ? nullptr : &at->second;
  }
  void reply(const Asker& to, const StreamReply& reply) {
    if (Stream* stream = find(to.session))
      stream->end.reply(to.epoch, to.id, encode_reply(reply),
                        std::holds_alternative<PartReply>(reply));
  }
};

}  // namespace warren::queue_group
