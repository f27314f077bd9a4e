// Finds the contents in an entry. batch_encoder, batch_decoder and entry_codec have the rest.
#include "broker/queue_group/codec/command_codec.h"

#include <utility>

namespace warren::queue_group {

Result<DecodedContents> decode_contents(const std::shared_ptr<const std::string>& data) {
  return decode_contents_slice(data ? Bytes(data, *data) : Bytes());
}

Result<DecodedContents> decode_contents_slice(Bytes data) {
  auto entry = decode_entry_slice(std::move(data));
  if (!entry) return std::unexpected(entry.error());
  DecodedContents contents;
  for (const EntryBatch& batch : entry->batches) {
    Result<DecodedBatch> decoded = decode_batch(batch.blob);
    if (!decoded) return std::unexpected(decoded.error());
    for (queue::ClientCommand& command : decoded->commands) {
      if (auto* p = std::get_if<queue::Publish>(&command)) {
        contents.messages.push_back(std::move(p->content));
        contents.only_parts = false;
      } else if (auto* part = std::get_if<queue::Part>(&command)) {
        contents.messages.push_back(std::move(part->octets));
      }
    }
  }
  return contents;
}

}  // namespace warren::queue_group
