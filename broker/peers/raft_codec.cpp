#include "broker/peers/raft_codec.h"

#include <memory>
#include <string>
#include <utility>

namespace warren::peers {

void encode(const raft::MemberId& member, proto::Member& out) {
  out.set_node(member.node);
  out.set_disk(member.disk);
  out.set_assigned(member.assigned);
}

raft::MemberId decode(const proto::Member& in) {
  return raft::MemberId{in.node(), in.disk(), in.assigned()};
}

void encode(const raft::Entry& entry, proto::RaftEntry& out) {
  out.set_term(entry.term.value);
  out.set_index(entry.index.value);
  out.set_kind(static_cast<std::uint32_t>(entry.kind));
  if (entry.data) out.set_data(*entry.data);
}

raft::Entry decode(proto::RaftEntry& in) {
  raft::Entry entry;
  entry.term = raft::Term(in.term());
  entry.index = raft::Index(in.index());
  entry.kind = static_cast<raft::EntryKind>(in.kind());
  if (!in.data().empty())
    entry.data = std::make_shared<const std::string>(std::move(*in.mutable_data()));
  return entry;
}

namespace {

// Without its entries.
void encode_head(const raft::Message& message, proto::RaftMessage& out) {
  out.set_kind(static_cast<std::uint32_t>(message.kind));
  out.set_group(message.group.value);
  encode(message.from, *out.mutable_from());
  encode(message.to, *out.mutable_to());
  out.set_term(message.term.value);
  out.set_index(message.index.value);
  out.set_log_term(message.log_term.value);
  out.set_commit(message.commit.value);
  out.set_hint(message.hint.value);
  out.set_reject(message.reject);
  out.set_transfer(message.transfer);
  out.set_abstain(message.abstain);
  out.set_release(message.release);
  out.set_binding(message.binding);
  out.set_round(message.round);
  out.set_stamp_ms(message.stamp_ms);
  out.set_stamp_guessed(message.stamp_guessed);
  out.set_lease_ms(message.lease_ms);
  out.set_wants_commits(message.wants_commits);
  out.set_applied(message.applied.value);
  out.set_needed_from(message.needed_from.value);
  out.clear_unheard();
  for (const raft::UnheardNode& unheard : message.unheard) {
    proto::UnheardNode& added = *out.add_unheard();
    added.set_node(unheard.node);
    added.set_silence_ms(unheard.silence_ms);
    added.set_refuses(unheard.refuses);
  }
}

std::optional<raft::Message> decode_message(proto::RaftMessage& in) {
  if (in.kind() > static_cast<std::uint32_t>(raft::MessageKind::tail_answer)) return std::nullopt;
  raft::Message message;
  message.kind = static_cast<raft::MessageKind>(in.kind());
  message.group = raft::GroupId(in.group());
  message.from = decode(in.from());
  message.to = decode(in.to());
  message.term = raft::Term(in.term());
  message.index = raft::Index(in.index());
  message.log_term = raft::Term(in.log_term());
  message.commit = raft::Index(in.commit());
  message.hint = raft::Index(in.hint());
  message.reject = in.reject();
  message.transfer = in.transfer();
  message.abstain = in.abstain();
  message.release = in.release();
  message.binding = in.binding();
  message.round = in.round();
  message.stamp_ms = in.stamp_ms();
  message.stamp_guessed = in.stamp_guessed();
  message.lease_ms = in.lease_ms();
  message.wants_commits = in.wants_commits();
  message.applied = raft::Index(in.applied());
  message.needed_from = raft::Index(in.needed_from());
  for (const proto::UnheardNode& unheard : in.unheard())
    message.unheard.push_back({unheard.node(), unheard.silence_ms(), unheard.refuses()});
  message.entries.reserve(static_cast<std::size_t>(in.entries_size()));
  for (proto::RaftEntry& entry : *in.mutable_entries()) {
    if (entry.kind() > static_cast<std::uint32_t>(raft::EntryKind::configuration))
      return std::nullopt;
    message.entries.push_back(decode(entry));
  }
  return message;
}

void add_entry(const raft::Entry& entry, Slices& message) {
  proto::RaftEntry head;
  encode(raft::Entry{entry.term, entry.index, entry.kind}, head);
  const std::string_view data = entry.bytes();
  message.begin_field(proto::RaftMessage::kEntriesFieldNumber,
                      head.ByteSizeLong() + Slices::field_size(data.size()));
  message.add(head.SerializeAsString());
  message.begin_field(proto::RaftEntry::kDataFieldNumber, data.size());
  message.add(Bytes(entry.data, data));
}

}  // namespace

Slices encode_batch(const std::vector<raft::Message>& messages) {
  Slices batch;
  proto::RaftMessage head;
  for (const raft::Message& message : messages) {
    encode_head(message, head);
    Slices entries;
    for (const raft::Entry& entry : message.entries)
      add_entry(entry, entries);
    batch.begin_field(proto::RaftBatch::kMessagesFieldNumber, head.ByteSizeLong() + entries.size());
    batch.add(head.SerializeAsString());
    batch.add(std::move(entries));
  }
  return batch;
}

std::vector<raft::Message> decode(proto::RaftBatch& in) {
  std::vector<raft::Message> messages;
  messages.reserve(static_cast<std::size_t>(in.messages_size()));
  for (proto::RaftMessage& wire : *in.mutable_messages())
    if (auto message = decode_message(wire)) messages.push_back(*std::move(message));
  return messages;
}

}  // namespace warren::peers
