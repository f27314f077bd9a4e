#include "broker/queue_group/entry_contents.h"

#include <utility>

#include "broker/queue_group/codec/command_codec.h"

namespace warren::queue_group {

std::shared_ptr<const EntryContents> contents_of(const raft::Entry& entry) {
  auto decoded = decode_contents(entry.data);
  if (!decoded) return nullptr;
  auto contents = std::make_shared<EntryContents>();
  contents->term = Term(entry.term.value);
  contents->messages = std::move(decoded->messages);
  contents->only_parts = decoded->only_parts;
  contents->bytes =
      raft::uncompressed_size(entry) + contents->messages.size() * sizeof(queue::Content);
  return contents;
}

}  // namespace warren::queue_group
