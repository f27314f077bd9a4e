#include "broker/queue_group/codec/command_codec.h"

#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <utility>

#include "broker/base/check.h"
#include "broker/queue/transactions/transaction_codec.h"
#include "broker/queue_group/codec/publish_columns.h"
#include "broker/queue_group/codec/wire.h"
#include "proto/command.pb.h"

namespace warren::queue_group {
namespace {

using queue::ClientCommand;
using Commands = std::vector<ClientCommand>;

enum Kind : std::uint64_t {
  publish_kind = 0,
  settle_kind = 1,
  purge_kind = 2,
  seal_kind = 3,
  part_kind = 4,
  drop_kind = 5,
  hold_kind = 6,
  transaction_kind = 7,  // and the commands for queue::level_3_part
  part_command_kind = 8,
  message_change_kind = 12,
  move_step_kind = 13,
};

constexpr std::uint32_t dead_letters_version = 3;
constexpr std::uint32_t holds_version = 7;  // and keys of BCC

constexpr int message_change_values = 5;
constexpr int move_step_values = 4;

constexpr std::uint32_t persistent_flag = 1;
constexpr std::uint32_t ttl_flag = 2;
constexpr std::uint32_t dead_letter_flag = 4;
// A priority of 0, and not none: any other says so itself, in batches of older nodes too.
constexpr std::uint32_t zero_priority_flag = 8;
constexpr std::uint32_t bcc_flag = 16;
constexpr std::uint32_t names_refusers_flag = 32;

// The header that a thread's encoders or decoders reuse, so that a batch does not allocate each of
// its columns. A thread must have only one Codec at a time.
template <typename Codec>
proto::BatchHeader& reused_header() {
  thread_local proto::BatchHeader header;
  // Each of these strings would keep the largest size that it ever had.
  if (header.transaction_step_size() > 0) proto::BatchHeader().Swap(&header);
  return header;
}

bool has_level_3_command_bit(std::string_view bytes) {
  return (ByteReader(bytes).u8() & queue::level_3_command_bit) != 0;
}

// Builds the columns of one batch.
class BatchEncoder {
 public:
  explicit BatchEncoder(CatalogIndex catalog_index) {
    header_.Clear();
    header_.set_version(1);
    header_.set_catalog_index(catalog_index.value);
  }

  void add(const queue::Publish& p) {
    run(publish_kind);
    header_.add_publish_envelope(envelope_of(p));
    header_.add_publish_properties(properties_of(p.content.properties));
    header_.add_publish_body_size(p.content.body.size());
    add_body(p.content.body);
    if (p.content.dead_letter) needs(dead_letters_version);
    if (p.content.has_bcc) needs(holds_version);
    if (p.names_refusers) needs(level4_version);
    put_rare(
        p, static_cast<std::uint32_t>(header_.publish_envelope_size() - 1), header_,
        [this](std::string_view s) { return string_of(s); },
        [this](std::uint32_t version) { needs(version); });
  }
  void add(const queue::Part& p) {
    run(part_kind);
    needs(parts_version);
    header_.add_part_upload(p.upload.value);
    header_.add_part_size(p.octets.body.size());
    add_body(p.octets.body);
  }
  void add(const queue::DropUpload& d) {
    run(drop_kind);
    needs(parts_version);
    header_.add_drop_upload(d.upload.value);
  }
  void add(const queue::Hold& h) {
    run(hold_kind);
    needs(holds_version);
    header_.add_hold_name(h.name.value);
    header_.add_hold_queue(h.queue.value);
    header_.add_hold_entry(h.message.entry.value);
    header_.add_hold_slot(h.message.slot.value);
  }
  void add(const queue::Settle& s) {
    run(settle_kind);
    if (!s.annotations.empty()) {
      needs(level3_version);
      header_.add_annotated_settle(static_cast<std::uint32_t>(header_.settle_queue_size()));
      header_.add_settle_annotations(string_of(s.annotations));
    }
    header_.add_settle_queue(s.queue.value);
    header_.add_settle_kind(static_cast<std::uint32_t>(s.kind));
    header_.add_settle_count(static_cast<std::uint32_t>(s.messages.size()));
    for (const queue::Held& held : s.messages) {
      header_.add_held_entry(entry_.step(held.message.entry.value));
      header_.add_held_slot(slot_.step(held.message.slot.value));
      header_.add_held_term(term_.step(held.checkout.term.value));
      header_.add_held_counter(counter_.step(held.checkout.counter));
    }
  }
  void add(const queue::TransactionStep& step) {
    run(transaction_kind);
    needs(step.allows_partial || step.is_partial ? level4_version : level3_version);
    ByteWriter out;
    queue::encode_transaction_step(out, step);
    header_.add_transaction_step(out.take());
  }
  void add(const queue::PartCommand& command) {
    if (command.part == queue::level_3_part) return add_level_3(command);
    run(part_command_kind);
    needs(level4_version);
    if (command.restored_to) {
      header_.add_restored_command(static_cast<std::uint32_t>(header_.command_part_size()));
      header_.add_restored_to(command.restored_to.value);
    }
    header_.add_command_part(std::to_underlying(command.part));
    header_.add_command_payload(string_of(command.payload));
  }
  void add(const queue::MoveStep& step) {
    run(move_step_kind);
    needs(level4_version);
    for (const std::uint64_t value :
         {std::uint64_t{std::to_underlying(step.action)}, step.queue.value, step.epoch.value,
          std::uint64_t{string_of(step.payload)}})
      header_.add_move_step(value);
  }

  void add(const queue::ChangeMessage& c) {
    run(message_change_kind);
    needs(level4_version);
    const auto& [action, message, due] = c.change;
    for (const std::uint64_t value :
         {c.queue.value, std::uint64_t{std::to_underlying(action)}, message.entry.value,
          std::uint64_t{message.slot.value}, due.value})
      header_.add_message_change(value);
  }
  void add(const queue::Purge& p) {
    run(purge_kind);
    header_.add_purge_queue(p.queue.value);
  }
  void add(const queue::Seal& s) {
    run(seal_kind);
    header_.add_seal_queue(s.queue.value);
    header_.add_seal_flags((s.if_unused ? 1u : 0u) | (s.if_empty ? 2u : 0u));
  }

  std::string finish() {
    for (auto [kind, length] : runs_)
      header_.add_order(length * run_factor(header_.version()) + kind);
    std::string out = frame(header_, octets_);
    for (std::string_view s : strings_)
      out.append(s);
    for (std::string_view body : bodies_)
      out.append(body);
    return out;
  }

 private:
  void needs(std::uint32_t version) { header_.set_version(std::max(header_.version(), version)); }
  void run(std::uint64_t kind) {
    if (runs_.empty() || runs_.back().first != kind) runs_.emplace_back(kind, 0);
    ++runs_.back().second;
  }
  void add_level_3(const queue::PartCommand& command) {
    CHECK(has_level_3_command_bit(command.payload) && !command.restored_to,
          "a part command has neither an id nor the encoding of level 3");
    run(transaction_kind);
    needs(level3_version);
    header_.add_transaction_step(command.payload);
  }
  void add_body(std::string_view body) {
    bodies_.push_back(body);
    octets_ += body.size();
  }

  // Neighbours usually have the same properties, and comparing is cheaper than hashing.
  std::uint32_t properties_of(std::string_view properties) {
    if (!last_properties_ || strings_[*last_properties_] != properties)
      last_properties_ = string_of(properties);
    return *last_properties_;
  }

  std::uint32_t string_of(std::string_view s) {
    auto [at, fresh] = string_index_.try_emplace(s, static_cast<std::uint32_t>(strings_.size()));
    if (fresh) {
      strings_.push_back(s);
      header_.add_string_size(static_cast<std::uint32_t>(s.size()));
      octets_ += s.size();
    }
    return at->second;
  }

  static bool same_envelope(const queue::Publish& a, const queue::Publish& b) {
    return a.content.exchange == b.content.exchange &&
           a.content.routing_key == b.content.routing_key && a.queues == b.queues &&
           a.persistent == b.persistent && a.priority == b.priority && a.ttl_ms == b.ttl_ms &&
           a.content.dead_letter == b.content.dead_letter &&
           a.content.has_bcc == b.content.has_bcc && a.names_refusers == b.names_refusers;
  }
  // Neighbours are compared, then the first of each (exchange, routing key): enough for streams of
  // alike messages, and a miss costs octets only.
  std::uint32_t envelope_of(const queue::Publish& p) {
    if (last_ && same_envelope(*last_, p)) return last_envelope_;
    std::uint32_t exchange = string_of(p.content.exchange);
    std::uint32_t key = string_of(p.content.routing_key);
    auto [at, fresh] = envelope_index_.try_emplace((std::uint64_t{exchange} << 32) | key,
                                                   std::pair{&p, envelopes_});
    last_ = &p;
    if (!fresh && same_envelope(*at->second.first, p)) return last_envelope_ = at->second.second;
    header_.add_envelope_exchange(exchange);
    header_.add_envelope_routing_key(key);
    header_.add_envelope_queues(static_cast<std::uint32_t>(p.queues.size()));
    for (QueueId q : p.queues)
      header_.add_envelope_queue(q.value);
    std::uint32_t flags =
        (p.persistent ? persistent_flag : 0) | (p.ttl_ms ? ttl_flag : 0) |
        (p.content.dead_letter ? dead_letter_flag : 0) | (p.content.has_bcc ? bcc_flag : 0) |
        (p.names_refusers ? names_refusers_flag : 0) | (p.priority == 0 ? zero_priority_flag : 0);
    header_.add_envelope_flags(flags | (std::uint32_t{p.priority.value_or(0)} << 8));
    header_.add_envelope_ttl_ms(p.ttl_ms.value_or(0));
    return last_envelope_ = envelopes_++;
  }

  proto::BatchHeader& header_ = reused_header<BatchEncoder>();
  std::vector<std::pair<std::uint64_t, std::uint64_t>> runs_;  // kind, length
  std::uint64_t octets_ = 0;
  std::vector<std::string_view> strings_;
  std::vector<std::string_view> bodies_;
  boost::unordered_flat_map<std::string_view, std::uint32_t> string_index_;
  boost::unordered_flat_map<std::uint64_t, std::pair<const queue::Publish*, std::uint32_t>>
      envelope_index_;
  const queue::Publish* last_ = nullptr;
  std::optional<std::uint32_t> last_properties_;
  std::uint32_t last_envelope_ = 0;
  std::uint32_t envelopes_ = 0;
  Delta entry_, slot_, term_, counter_;
};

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

Bytes encode_batch(CatalogIndex catalog_index, std::span<const ClientCommand> commands) {
  BatchEncoder encoder(catalog_index);
  for (const ClientCommand& command : commands)
    std::visit([&](const auto& c) { encoder.add(c); }, command);
  return Bytes(encoder.finish());
}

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
    for (ClientCommand& command : decoded->commands) {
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
