// The numbers and flags in the columns of a session batch, which its encoder and its decoder share.
// Included by this folder's codecs only. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "broker/base/codec.h"
#include "broker/queue/client_command.h"
#include "proto/command.pb.h"

namespace warren::queue_group {

enum CommandKind : std::uint64_t {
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

inline constexpr std::uint32_t dead_letters_version = 3;
inline constexpr std::uint32_t holds_version = 7;  // and keys of BCC

inline constexpr int message_change_values = 5;
inline constexpr int move_step_values = 4;

inline constexpr std::uint32_t persistent_flag = 1;
inline constexpr std::uint32_t ttl_flag = 2;
inline constexpr std::uint32_t dead_letter_flag = 4;
// A priority of 0, and not none: any other says so itself, in batches of older nodes too.
inline constexpr std::uint32_t zero_priority_flag = 8;
inline constexpr std::uint32_t bcc_flag = 16;
inline constexpr std::uint32_t names_refusers_flag = 32;

// The header that a thread's encoders or decoders reuse, so that a batch does not allocate each of
// its columns. A thread must have only one Codec at a time.
template <typename Codec>
proto::BatchHeader& reused_header() {
  thread_local proto::BatchHeader header;
  // Each of these strings would keep the largest size that it ever had.
  if (header.transaction_step_size() > 0) proto::BatchHeader().Swap(&header);
  return header;
}

inline bool has_level_3_command_bit(std::string_view bytes) {
  return (ByteReader(bytes).u8() & queue::level_3_command_bit) != 0;
}

}  // namespace warren::queue_group
