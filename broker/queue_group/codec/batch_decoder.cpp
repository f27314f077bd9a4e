// Decodes a session batch; see command_codec.h and proto/command.proto.
#include <optional>
#include <utility>

#include "broker/queue/transactions/transaction_codec.h"
#include "broker/queue_group/codec/batch_columns.h"
#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/codec/publish_columns.h"
#include "broker/queue_group/codec/wire.h"

namespace warren::queue_group {
namespace {

using Commands = std::vector<queue::ClientCommand>;

std::unexpected<Error> malformed(const char* what) {
  return fail(ReplyCode::internal_error, std::string("malformed batch: ") + what);
}

template <typename Value>
std::span<const Value> span_of(const google::protobuf::RepeatedField<Value>& column) {
  return {column.data(), static_cast<std::size_t>(column.size())};
}

// The columns that are read for every message. Each of the header's own accessors is a call into
// the Protocol Buffers library.
struct MessageColumns {
  const proto::BatchHeader& header;
  std::span<const std::uint32_t> publish_envelope = span_of(header.publish_envelope());
  std::span<const std::uint32_t> publish_properties = span_of(header.publish_properties());
  std::span<const std::uint64_t> publish_body_size = span_of(header.publish_body_size());
  std::span<const std::uint32_t> envelope_exchange = span_of(header.envelope_exchange());
  std::span<const std::uint32_t> envelope_routing_key = span_of(header.envelope_routing_key());
  std::span<const std::uint32_t> envelope_queues = span_of(header.envelope_queues());
  std::span<const std::uint32_t> envelope_flags = span_of(header.envelope_flags());
  std::span<const std::int64_t> held_entry = span_of(header.held_entry());
  std::span<const std::int64_t> held_slot = span_of(header.held_slot());
  std::span<const std::int64_t> held_term = span_of(header.held_term());
  std::span<const std::int64_t> held_counter = span_of(header.held_counter());
};

// Reads the columns of one batch back into commands.
class BatchDecoder {
 public:
  explicit BatchDecoder(const Bytes& blob) : blob_(blob) {}

  // Nothing: fine; else what is wrong.
  std::optional<const char*> read_header() {
    auto octets = unframe(blob_.view(), header_);
    if (!octets) return "header";
    if (header_.version() == 0 || header_.version() > batch_version) return "version";
    octets_ = *octets;
    strings_.reserve(static_cast<std::size_t>(header_.string_size_size()));
    for (std::uint32_t size : header_.string_size()) {
      if (size > octets_.size()) return "strings";
      strings_.push_back(octets_.substr(0, size));
      octets_.remove_prefix(size);
    }
    if (!envelopes_consistent()) return "envelopes";
    if (!columns_consistent()) return "columns";
    columns_.emplace(header_);
    has_rare_ = !rare_.at_end();
    return std::nullopt;
  }

  // Each command is built in its place in `out`, because it is too large to move cheaply.
  std::optional<const char*> read_commands(Commands& out) {
    out.reserve(out.size() + commands());
    const std::uint64_t factor = run_factor(header_.version());
    for (std::uint64_t run : header_.order()) {
      std::uint64_t count = run / factor;
      for (std::uint64_t i = 0; i < count; ++i) {
        bool good = false;
        switch (run % factor) {
          case publish_kind:
            good = publish(out);
            break;
          case settle_kind:
            good = settle(out);
            break;
          case purge_kind:
            good = purge(out);
            break;
          case seal_kind:
            good = seal(out);
            break;
          case part_kind:
            good = part(out);
            break;
          case drop_kind:
            good = drop(out);
            break;
          case transaction_kind:
            good = transaction_step(out);
            break;
          case hold_kind:
            good = hold(out);
            break;
          case part_command_kind:
            good = part_command(out);
            break;
          case move_step_kind:
            good = move_step(out);
            break;
          case message_change_kind:
            good = message_change(out);
            break;
          default:
            break;
        }
        if (!good) return "commands";
      }
    }
    if (publish_ != header_.publish_envelope_size() || settle_ != header_.settle_queue_size() ||
        purge_ != header_.purge_queue_size() || seal_ != header_.seal_queue_size() ||
        held_ != header_.held_entry_size() || part_ != header_.part_upload_size() ||
        drop_ != header_.drop_upload_size() || hold_ != header_.hold_name_size() ||
        annotated_ != header_.annotated_settle_size() || step_ != header_.transaction_step_size() ||
        part_command_ != header_.command_part_size() || change_ != header_.message_change_size() ||
        move_ != header_.move_step_size() || restored_ != header_.restored_command_size() ||
        !rare_.at_end() || !octets_.empty())
      return "left-over columns";
    return std::nullopt;
  }

  // How many commands the columns hold: a bound for reserve().
  std::size_t commands() const {
    return static_cast<std::size_t>(
        header_.publish_envelope_size() + header_.settle_queue_size() + header_.purge_queue_size() +
        header_.seal_queue_size() + header_.part_upload_size() + header_.drop_upload_size() +
        header_.hold_name_size() + header_.transaction_step_size() + header_.command_part_size());
  }
  const proto::BatchHeader& header() const { return header_; }
  bool has_part_commands() const { return has_part_commands_; }

 private:
  bool envelopes_consistent() {
    int n = header_.envelope_exchange_size();
    if (header_.envelope_routing_key_size() != n || header_.envelope_queues_size() != n ||
        header_.envelope_flags_size() != n || header_.envelope_ttl_ms_size() != n)
      return false;
    std::uint64_t queues = 0;
    for (int i = 0; i < n; ++i) {
      if (header_.envelope_exchange(i) >= strings_.size() ||
          header_.envelope_routing_key(i) >= strings_.size())
        return false;
      envelope_queue_.push_back(queues);
      queues += header_.envelope_queues(i);
    }
    return queues == static_cast<std::uint64_t>(header_.envelope_queue_size());
  }
  bool columns_consistent() const {
    const auto& h = header_;
    return h.publish_properties_size() == h.publish_envelope_size() &&
           h.publish_body_size_size() == h.publish_envelope_size() &&
           h.settle_kind_size() == h.settle_queue_size() &&
           h.settle_count_size() == h.settle_queue_size() &&
           h.held_slot_size() == h.held_entry_size() && h.held_term_size() == h.held_entry_size() &&
           h.held_counter_size() == h.held_entry_size() &&
           h.settle_annotations_size() == h.annotated_settle_size() &&
           h.seal_flags_size() == h.seal_queue_size() &&
           h.part_size_size() == h.part_upload_size() && rare_.consistent() &&
           h.hold_queue_size() == h.hold_name_size() && h.hold_entry_size() == h.hold_name_size() &&
           h.hold_slot_size() == h.hold_name_size() &&
           h.command_payload_size() == h.command_part_size() &&
           h.restored_to_size() == h.restored_command_size();
  }

  bool publish(Commands& out) {
    int i = publish_;
    if (i >= header_.publish_envelope_size()) return false;
    std::uint32_t e = columns_->publish_envelope[i];
    std::uint32_t properties = columns_->publish_properties[i];
    std::uint64_t size = columns_->publish_body_size[i];
    if (e >= envelope_queue_.size() || properties >= strings_.size() || size > octets_.size())
      return false;
    ++publish_;
    auto& p = std::get<queue::Publish>(out.emplace_back(std::in_place_type<queue::Publish>));
    int envelope = static_cast<int>(e);
    p.content.owner = blob_.owner();
    p.content.exchange = strings_[columns_->envelope_exchange[envelope]];
    p.content.routing_key = strings_[columns_->envelope_routing_key[envelope]];
    p.content.properties = strings_[properties];
    p.content.body = octets_.substr(0, size);
    octets_.remove_prefix(size);
    const auto* queues = header_.envelope_queue().data() + envelope_queue_[e];
    for (std::uint32_t q = 0; q < columns_->envelope_queues[envelope]; ++q)
      p.queues.push_back(QueueId(queues[q]));
    std::uint32_t flags = columns_->envelope_flags[envelope];
    p.persistent = (flags & persistent_flag) != 0;
    p.content.dead_letter = (flags & dead_letter_flag) != 0;
    p.content.has_bcc = (flags & bcc_flag) != 0;
    p.names_refusers = (flags & names_refusers_flag) != 0;
    const auto priority = static_cast<std::uint8_t>(flags >> 8);
    if (priority != 0 || (flags & zero_priority_flag) != 0) p.priority = priority;
    if ((flags & ttl_flag) != 0) p.ttl_ms = header_.envelope_ttl_ms(envelope);
    return !has_rare_ || rare_.get(static_cast<std::uint32_t>(i), strings_, p);
  }

  bool settle(Commands& out) {
    int i = settle_;
    if (i >= header_.settle_queue_size()) return false;
    std::uint32_t kind = header_.settle_kind(i);
    std::uint32_t count = header_.settle_count(i);
    if (kind > static_cast<std::uint32_t>(queue::SettleKind::requeue_lost) ||
        count > static_cast<std::uint32_t>(header_.held_entry_size() - held_))
      return false;
    ++settle_;
    queue::Settle s;
    s.queue = QueueId(header_.settle_queue(i));
    s.kind = static_cast<queue::SettleKind>(kind);
    if (annotated_ < header_.annotated_settle_size() &&
        header_.annotated_settle(annotated_) == static_cast<std::uint32_t>(i)) {
      const std::uint32_t annotations = header_.settle_annotations(annotated_++);
      if (annotations >= strings_.size()) return false;
      s.annotations = strings_[annotations];
    }
    s.messages.reserve(count);
    for (std::uint32_t m = 0; m < count; ++m, ++held_) {
      queue::Held held;
      held.message.entry = EntryIndex(entry_.add(columns_->held_entry[held_]));
      held.message.slot = Slot(static_cast<std::uint32_t>(slot_.add(columns_->held_slot[held_])));
      held.checkout.term = Term(term_.add(columns_->held_term[held_]));
      held.checkout.counter = counter_.add(columns_->held_counter[held_]);
      s.messages.push_back(held);
    }
    out.emplace_back(std::move(s));
    return true;
  }

  bool move_step(Commands& out) {
    if (header_.move_step_size() - move_ < move_step_values) return false;
    const auto next = [this] { return header_.move_step(move_++); };
    const std::uint64_t action = next(), id = next(), epoch = next(), payload = next();
    if (action > std::to_underlying(queue::MoveAction::claimed) || payload >= strings_.size())
      return false;
    out.emplace_back(queue::MoveStep{{},
                                     static_cast<queue::MoveAction>(action),
                                     QueueId(id),
                                     CatalogIndex(epoch),
                                     std::string(strings_[payload])});
    return true;
  }

  bool message_change(Commands& out) {
    if (header_.message_change_size() - change_ < message_change_values) return false;
    const auto next = [this] { return header_.message_change(change_++); };
    const std::uint64_t id = next(), action = next(), entry = next(), slot = next(), due = next();
    if (action > std::to_underlying(queue::MessageAction::deliver_now) || slot > UINT32_MAX)
      return false;
    const MessageId message{EntryIndex(entry), Slot(static_cast<std::uint32_t>(slot))};
    out.emplace_back(queue::ChangeMessage{
        {}, QueueId(id), {static_cast<queue::MessageAction>(action), message, Stamp(due)}});
    return true;
  }

  bool purge(Commands& out) {
    if (purge_ >= header_.purge_queue_size()) return false;
    queue::Purge p;
    p.queue = QueueId(header_.purge_queue(purge_++));
    out.emplace_back(p);
    return true;
  }

  bool seal(Commands& out) {
    if (seal_ >= header_.seal_queue_size()) return false;
    queue::Seal s;
    s.queue = QueueId(header_.seal_queue(seal_));
    s.if_unused = (header_.seal_flags(seal_) & 1) != 0;
    s.if_empty = (header_.seal_flags(seal_) & 2) != 0;
    s.if_expired = (header_.seal_flags(seal_) & 4) != 0;
    s.if_no_delayed = (header_.seal_flags(seal_) & 8) != 0;
    ++seal_;
    out.emplace_back(s);
    return true;
  }

  bool part(Commands& out) {
    if (part_ >= header_.part_upload_size() || header_.part_size(part_) > octets_.size())
      return false;
    queue::Part p;
    p.upload = queue::UploadId(header_.part_upload(part_));
    p.octets.owner = blob_.owner();
    p.octets.body = octets_.substr(0, header_.part_size(part_));
    octets_.remove_prefix(p.octets.body.size());
    ++part_;
    out.emplace_back(std::move(p));
    return true;
  }

  bool drop(Commands& out) {
    if (drop_ >= header_.drop_upload_size()) return false;
    out.emplace_back(queue::DropUpload{{}, queue::UploadId(header_.drop_upload(drop_++))});
    return true;
  }

  bool hold(Commands& out) {
    if (hold_ >= header_.hold_name_size()) return false;
    const MessageId message{EntryIndex(header_.hold_entry(hold_)), Slot(header_.hold_slot(hold_))};
    out.emplace_back(queue::Hold{{},
                                 queue::UploadId(header_.hold_name(hold_)),
                                 QueueId(header_.hold_queue(hold_)),
                                 message});
    ++hold_;
    return true;
  }

  bool transaction_step(Commands& out) {
    if (step_ >= header_.transaction_step_size()) return false;
    ByteReader in(header_.transaction_step(step_++));
    if (has_level_3_command_bit(in.rest())) {
      has_part_commands_ = true;
      out.emplace_back(queue::PartCommand{{}, queue::level_3_part, std::string(in.rest())});
      return true;
    }
    queue::TransactionStep step;
    if (!queue::decode_transaction_step(in, step) || !in.at_end()) return false;
    out.emplace_back(std::move(step));
    return true;
  }

  bool part_command(Commands& out) {
    if (part_command_ >= header_.command_part_size()) return false;
    const std::uint32_t id = header_.command_part(part_command_);
    const std::uint32_t payload = header_.command_payload(part_command_);
    if (id == 0 || id > UINT8_MAX || payload >= strings_.size()) return false;
    queue::PartCommand command{{}, static_cast<queue::PartId>(id), std::string(strings_[payload])};
    if (restored_ < header_.restored_command_size() &&
        header_.restored_command(restored_) == static_cast<std::uint32_t>(part_command_))
      command.restored_to = QueueId(header_.restored_to(restored_++));
    ++part_command_;
    has_part_commands_ = true;
    out.emplace_back(std::move(command));
    return true;
  }

  const Bytes& blob_;
  proto::BatchHeader& header_ = reused_header<BatchDecoder>();
  std::string_view octets_;
  std::vector<std::string_view> strings_;
  std::vector<std::uint64_t> envelope_queue_;  // where each envelope's queues start
  int publish_ = 0, settle_ = 0, purge_ = 0, seal_ = 0, held_ = 0;
  int part_ = 0, drop_ = 0, hold_ = 0, step_ = 0, annotated_ = 0;
  int part_command_ = 0, restored_ = 0, change_ = 0, move_ = 0;
  std::optional<MessageColumns> columns_;
  RareColumns rare_{header_};
  bool has_rare_ = false, has_part_commands_ = false;
  Delta entry_, slot_, term_, counter_;
};

}  // namespace

// The header's first field, which every batch has: nothing else of it is looked at.
std::uint32_t version_of_batch(const Bytes& blob) {
  constexpr char version_tag = 8;
  const std::string_view octets = blob.view();
  if (octets.size() < 6 || octets[4] != version_tag) return 0;
  const auto version = static_cast<unsigned char>(octets[5]);
  return version <= batch_version ? version : 0;
}

Result<DecodedBatch> decode_batch(const Bytes& blob) {
  BatchDecoder decoder(blob);
  if (auto wrong = decoder.read_header()) return malformed(*wrong);
  DecodedBatch batch;
  batch.catalog_index = CatalogIndex(decoder.header().catalog_index());
  if (auto wrong = decoder.read_commands(batch.commands)) return malformed(*wrong);
  batch.has_part_commands = decoder.has_part_commands();
  return batch;
}

}  // namespace warren::queue_group
