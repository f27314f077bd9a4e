// BodyReferences: reference counts of the log entries that hold message bodies, including the
// entries with the parts of large bodies. An entry whose last reference is released is reported in
// Effects::dead_entries. Replicated state, owned by a Machine; pure.
#pragma once

#include <cstdint>

#include "broker/base/codec.h"
#include "broker/base/ids.h"
#include "broker/queue/content.h"
#include "broker/queue/effects.h"
#include "broker/queue/state/large_bodies.h"
#include "broker/queue/state/live_entries.h"

namespace warren::queue {

class BodyReferences {
 public:
  // --- Messages. Each queue and each dead letter that has a message holds one reference.

  // Counts the first references to a new message.
  void add_message(MessageId message, std::uint64_t references) {
    live_.add(message.entry, references);
  }
  // Counts one more reference to a message and its parts.
  void add_reference(MessageId message) {
    live_.add(message.entry);
    if (large_.keeps_any()) large_.refer(message);
  }
  void release(MessageId message, Effects& effects) {
    release_entry(message.entry, effects);
    if (large_.keeps_any()) release_parts(large_.release(message), effects);
  }
  // Releases a reference that does not cover the message's parts.
  void release_entry(EntryIndex entry, Effects& effects) {
    if (live_.release(entry)) effects.dead_entries.push_back(entry);
  }

  // --- Uploads: the parts of a large body, which arrive before their message.

  void add_part(UploadKey upload, const BodyPart& part);
  // Ends the upload. Its parts stay referenced, and must be passed to attach_parts().
  LargeBodies::Parts take_upload(UploadKey upload) { return large_.take_upload(upload); }
  // Returns the size of its parts.
  std::uint64_t rename_upload(UploadKey from, UploadKey to);
  // Keeps the parts as long as the message. Releases them if `references` is 0.
  void attach_parts(MessageId message, LargeBodies::Parts parts, std::uint64_t references,
                    Effects& effects);
  // Keeps a message's parts as an upload that is never published. False if it has no parts.
  bool pin_parts(MessageId message, UploadKey upload);
  void drop_upload(UploadKey upload, Effects& effects);
  // Drops the uploads of that node's incarnations up to this one.
  void drop_uploads(SessionId session, Effects& effects);

  const LiveEntries& live_entries() const { return live_; }
  const LargeBodies& large_bodies() const { return large_; }

  // Only parts are stored. Restoring queues and dead letters adds the references to messages.
  void encode(ByteWriter& out) const { large_.encode(out); }
  // Returns false if malformed. REQUIRES: an empty object.
  bool decode(ByteReader& in);

 private:
  void release_parts(const LargeBodies::Parts& parts, Effects& effects);

  LiveEntries live_;
  LargeBodies large_;
};

}  // namespace warren::queue
