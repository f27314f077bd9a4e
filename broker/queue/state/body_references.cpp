#include "broker/queue/state/body_references.h"

#include <utility>

namespace warren::queue {

void BodyReferences::add_part(UploadKey upload, const BodyPart& part) {
  live_.add(part.at.entry);
  large_.add_part(upload, part);
}

std::uint64_t BodyReferences::rename_upload(UploadKey from, UploadKey to) {
  std::uint64_t bytes = 0;
  for (const BodyPart& part : large_.take_upload(from)) {
    large_.add_part(to, part);
    bytes += part.size;
  }
  return bytes;
}

void BodyReferences::attach_parts(MessageId message, LargeBodies::Parts parts,
                                  std::uint64_t references, Effects& effects) {
  if (references > 0)
    large_.keep(message, std::move(parts), references);
  else
    release_parts(parts, effects);
}

bool BodyReferences::pin_parts(MessageId message, UploadKey upload) {
  const LargeBodies::Parts* parts = large_.parts_of(message);
  if (parts == nullptr) return false;
  for (const BodyPart& part : *parts)
    add_part(upload, part);
  return true;
}

void BodyReferences::drop_upload(UploadKey upload, Effects& effects) {
  release_parts(large_.take_upload(upload), effects);
}

void BodyReferences::drop_uploads(SessionId session, Effects& effects) {
  release_parts(large_.take_uploads(session), effects);
}

void BodyReferences::release_parts(const LargeBodies::Parts& parts, Effects& effects) {
  for (const BodyPart& part : parts)
    if (live_.release(part.at.entry)) effects.dead_entries.push_back(part.at.entry);
}

bool BodyReferences::decode(ByteReader& in) {
  if (!large_.decode(in)) return false;
  large_.for_each_part([this](const BodyPart& part) { live_.add(part.at.entry); });
  return true;
}

}  // namespace warren::queue
