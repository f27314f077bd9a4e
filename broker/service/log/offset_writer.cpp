#include "broker/service/log/offset_writer.h"

#include <utility>

#include "broker/service/log/stored_offsets.h"

namespace warren::service {

OffsetWriter::OffsetWriter(ConsumerChannel& channel, Failed failed)
    : channel_(channel), failed_(std::move(failed)) {}

void OffsetWriter::store(QueueId id, std::string_view name, std::uint64_t offset) {
  Stream& stream = streams_[id];
  if (const auto known = stream.waiting.find(name); known != stream.waiting.end()) {
    known->second = offset;
  } else {
    stream.waiting.emplace(name, offset);
    ++waiting_;
  }
  if (stream.undecided == 0) send(id, stream);
}

void OffsetWriter::flush(QueueId stream) {
  if (const auto found = streams_.find(stream); found != streams_.end())
    send(stream, found->second);
}

void OffsetWriter::flush_all() {
  for (auto& [id, stream] : streams_)
    send(id, stream);
}

void OffsetWriter::send(QueueId id, Stream& stream) {
  if (stream.waiting.empty()) return;
  queue_group::ConsumerCommand command{queue_group::ConsumerCommand::Action::store, id};
  for (const auto& [name, offset] : std::exchange(stream.waiting, {}))
    command.offsets.push_back({name, offset});
  waiting_ -= command.offsets.size();
  ++stream.undecided;
  channel_.send(command, guard_.guard(std::bind_front(&OffsetWriter::on_stored, this, id)),
                ConsumerChannel::Wait::until_decided);
}

// After this node was declared dead, another consumer may have taken over. The waiting offsets are
// then older than its own, and must not replace them.
void OffsetWriter::on_stored(QueueId id, const Result<ConsumerChannel::Value>& refused) {
  Stream& stream = streams_.at(id);
  if (!refused) waiting_ -= std::exchange(stream.waiting, {}).size();
  if (--stream.undecided == 0) send(id, stream);
  if (stream.undecided == 0) streams_.erase(id);
  if (!refused && refused.error().code != ReplyCode::not_found) failed_(id, refused.error());
  if (refused && refused->value_or(0) > 0) failed_(id, too_many_offsets());
}

}  // namespace warren::service
