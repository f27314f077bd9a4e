// Encodes a session batch; see command_codec.h and proto/command.proto.
#include <algorithm>
#include <boost/unordered/unordered_flat_map.hpp>
#include <optional>
#include <utility>

#include "broker/base/check.h"
#include "broker/queue/transactions/transaction_codec.h"
#include "broker/queue_group/codec/batch_columns.h"
#include "broker/queue_group/codec/command_codec.h"
#include "broker/queue_group/codec/publish_columns.h"
#include "broker/queue_group/codec/wire.h"

namespace warren::queue_group {
namespace {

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
    header_.add_seal_flags((s.if_unused ? 1u : 0u) | (s.if_empty ? 2u : 0u) |
                           (s.if_expired ? 4u : 0u) | (s.if_no_delayed ? 8u : 0u));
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

}  // namespace

Bytes encode_batch(CatalogIndex catalog_index, std::span<const queue::ClientCommand> commands) {
  BatchEncoder encoder(catalog_index);
  for (const queue::ClientCommand& command : commands)
    std::visit([&](const auto& c) { encoder.add(c); }, command);
  return Bytes(encoder.finish());
}

}  // namespace warren::queue_group
