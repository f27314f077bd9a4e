#include "broker/queue_group/entry_contents.h"

#include <utility>

#include "broker/queue_group/codec/command_codec.h"
#include "storage/read_pool.h"

namespace warren::queue_group {

namespace {

std::shared_ptr<const EntryContents> contents_of_data(raft::Term term, const Bytes& data) {
  auto decoded = decode_contents_slice(data);
  if (!decoded) return nullptr;
  auto contents = std::make_shared<EntryContents>();
  contents->term = Term(term.value);
  contents->messages = std::move(decoded->messages);
  contents->only_parts = decoded->only_parts;
  contents->bytes =
      raft::uncompressed_size(data.view()) + contents->messages.size() * sizeof(queue::Content);
  return contents;
}

}  // namespace

std::shared_ptr<const EntryContents> contents_of(const raft::Entry& entry) {
  return entry.data ? contents_of_data(entry.term, Bytes(entry.data, entry.bytes())) : nullptr;
}

std::shared_ptr<const EntryContents> contents_read(const storage::ReadEntry& read) {
  if (!read.entry) return nullptr;
  return read.lender ? contents_of_data(read.entry->term, Bytes(read.lender, read.lent_data))
                     : contents_of(*read.entry);
}

}  // namespace warren::queue_group
