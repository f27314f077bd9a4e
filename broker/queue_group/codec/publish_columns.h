// Columns of a session batch for what few of its publishes have: which of the publishes, rising,
// and the value. A message without any of it costs nothing. Behind command_codec.h. Pure.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "broker/queue/client_command.h"
#include "broker/queue_group/codec/prepared_columns.h"
#include "proto/command.pb.h"

namespace warren::queue_group {

inline constexpr std::uint32_t parts_version = 2;
inline constexpr std::uint32_t delays_version = 3;
inline constexpr std::uint32_t keys_version = 4;
inline constexpr std::uint32_t sequences_version = 8;
inline constexpr std::uint32_t level3_version = 9;
inline constexpr std::uint32_t level4_version = 10;

// A run of commands is stored as its length times this factor, plus its kind.
constexpr std::uint64_t run_factor(std::uint32_t version) {
  if (version < parts_version) return 4;
  return version < level4_version ? 8 : 16;
}
inline constexpr int restored_fields = 5;

// Of the publish at that position. `string_of(std::string_view)` gives the place of one in the
// batch's table, `needs(version)` is told in which version the batch must be.
template <typename StringOf, typename Needs>
void put_rare(const queue::Publish& p, std::uint32_t position, proto::BatchHeader& header,
              StringOf&& string_of, Needs&& needs) {
  if (p.delay_ms > 0) {
    needs(delays_version);
    header.add_delayed_publish(position);
    header.add_delay_ms(p.delay_ms);
  }
  if (p.duplicate) {
    needs(keys_version);
    header.add_keyed_publish(position);
    header.add_key_high(p.duplicate.high);
    header.add_key_low(p.duplicate.low);
  }
  if (p.sequence) {
    needs(sequences_version);
    header.add_numbered_publish(position);
    header.add_publisher(string_of(p.sequence.publisher));
    header.add_publisher_sequence(p.sequence.sequence);
  }
  if (p.preparation) needs(put_preparation(p.preparation, position, header));
  if (p.restored) {
    needs(level3_version);
    header.add_restored_publish(position);
    header.add_restored_state(p.restored.number);
    header.add_restored_state(p.restored.duration_ms);
    header.add_restored_state(p.restored.returns);
    header.add_restored_state(p.restored.failures);
    header.add_restored_state(static_cast<std::uint64_t>(p.restored.as));
  }
  if (p.restored && p.restored.position) {
    needs(level4_version);
    header.add_positioned_publish(position);
    header.add_restore_id(p.restored.position.restore);
    header.add_restore_index(p.restored.position.index);
  }
  if (!p.content.native.empty()) {
    needs(p.content.is_batch() ? level4_version : level3_version);
    header.add_native_publish(position);
    header.add_native_slice(string_of(p.content.native));
  }
  if (p.fencing_token) {
    needs(level4_version);
    header.add_fenced_publish(position);
    header.add_fencing_token(p.fencing_token.value);
  }
  if (p.upload) {
    needs(parts_version);
    header.add_large_publish(position);
    header.add_large_upload(p.upload.value);
    header.add_large_octets(p.upload_octets);
  }
}

// Reads them back, one publish after another. Lives no longer than the header.
class RareColumns {
 public:
  explicit RareColumns(const proto::BatchHeader& header) : h_(header) {}

  // Each has as many values as it names publishes.
  bool consistent() const {
    return h_.large_upload_size() == h_.large_publish_size() &&
           h_.large_octets_size() == h_.large_publish_size() &&
           h_.delay_ms_size() == h_.delayed_publish_size() &&
           h_.key_high_size() == h_.keyed_publish_size() &&
           h_.key_low_size() == h_.keyed_publish_size() &&
           h_.publisher_size() == h_.numbered_publish_size() &&
           h_.publisher_sequence_size() == h_.numbered_publish_size() &&
           h_.restored_state_size() == std::int64_t{restored_fields} * h_.restored_publish_size() &&
           h_.restore_id_size() == h_.positioned_publish_size() &&
           h_.restore_index_size() == h_.positioned_publish_size() &&
           h_.native_slice_size() == h_.native_publish_size() &&
           h_.fencing_token_size() == h_.fenced_publish_size() && preparations_consistent(h_);
  }
  bool at_end() const {
    return large_ == h_.large_publish_size() && delayed_ == h_.delayed_publish_size() &&
           keyed_ == h_.keyed_publish_size() && numbered_ == h_.numbered_publish_size() &&
           prepared_ == h_.prepared_publish_size() && restored_ == h_.restored_publish_size() &&
           positioned_ == h_.positioned_publish_size() && native_ == h_.native_publish_size() &&
           fenced_ == h_.fenced_publish_size();
  }
  // False: malformed. REQUIRES: consistent().
  bool get(std::uint32_t position, const std::vector<std::string_view>& strings,
           queue::Publish& p) {
    if (is_next(h_.large_publish(), large_, position)) {
      p.upload = queue::UploadId(h_.large_upload(large_));
      p.upload_octets = h_.large_octets(large_++);
    }
    if (is_next(h_.delayed_publish(), delayed_, position)) p.delay_ms = h_.delay_ms(delayed_++);
    if (is_next(h_.keyed_publish(), keyed_, position)) {
      p.duplicate = {h_.key_high(keyed_), h_.key_low(keyed_)};
      ++keyed_;
    }
    if (h_.version() >= level3_version) {
      if (is_next(h_.restored_publish(), restored_, position) && !get_restored(p)) return false;
      if (is_next(h_.native_publish(), native_, position) && !get_native(strings, p)) return false;
    }
    if (h_.version() >= level4_version && is_next(h_.fenced_publish(), fenced_, position))
      p.fencing_token = queue::FencingToken(h_.fencing_token(fenced_++));
    if (h_.version() >= level4_version && is_next(h_.positioned_publish(), positioned_, position) &&
        !get_position(p))
      return false;
    p.preparation = get_preparation(h_, static_cast<int>(position), prepared_);
    return !is_next(h_.numbered_publish(), numbered_, position) || get_sequence(strings, p);
  }

 private:
  using Positions = google::protobuf::RepeatedField<std::uint32_t>;

  static bool is_next(const Positions& positions, int at, std::uint32_t position) {
    return at < positions.size() && positions.Get(at) == position;
  }
  bool get_restored(queue::Publish& p) {
    const int at = restored_fields * restored_++;
    p.restored = {h_.restored_state(at), h_.restored_state(at + 1),
                  static_cast<std::uint32_t>(h_.restored_state(at + 2)),
                  static_cast<std::uint32_t>(h_.restored_state(at + 3)),
                  static_cast<queue::RestoredAs>(h_.restored_state(at + 4))};
    return p.restored && p.restored.as <= queue::RestoredAs::replacement;
  }
  bool get_position(queue::Publish& p) {
    p.restored.position = {h_.restore_id(positioned_), h_.restore_index(positioned_)};
    ++positioned_;
    return p.restored && p.restored.position;
  }
  bool get_native(const std::vector<std::string_view>& strings, queue::Publish& p) {
    const std::uint32_t slice = h_.native_slice(native_++);
    if (slice >= strings.size()) return false;
    p.content.native = strings[slice];
    return true;
  }
  bool get_sequence(const std::vector<std::string_view>& strings, queue::Publish& p) {
    const std::uint32_t name = h_.publisher(numbered_);
    if (name >= strings.size()) return false;
    p.sequence = {strings[name], h_.publisher_sequence(numbered_++)};
    return p.sequence.is_valid();
  }

  const proto::BatchHeader& h_;
  int large_ = 0, delayed_ = 0, keyed_ = 0, numbered_ = 0, prepared_ = 0, restored_ = 0;
  int native_ = 0, fenced_ = 0, positioned_ = 0;
};

}  // namespace warren::queue_group
