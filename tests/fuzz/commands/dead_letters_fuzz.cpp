// Dead-letters messages repeatedly, with headers and queue arguments at their limits. Each letter
// must be encodable as a delivery, and readable from a backup.
#include <cstddef>
#include <cstdint>
#include <string>

#include "broker/amqp_codec/frame.h"
#include "broker/amqp_codec/properties.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/check.h"
#include "broker/queue/backup/backup_records.h"
#include "broker/service/backend/dead_letter_address.h"
#include "tests/fuzz/commands/choices.h"

namespace warren::fuzz {
namespace {

// Arguments and policies can hold any bytes.
std::string draw_argument(Choices& draw) {
  const std::size_t size = draw.one_in(64) ? 70'000 : draw.one_of({0, 1, 254, 255, 256});
  return std::string(size, draw.one_of({'a', '\xff'})) + (size == 254 ? "\xc3\xa9" : "");
}

amqp::FieldValue draw_value(Choices& draw) {
  amqp::FieldValue value = draw.number<std::int64_t>(INT64_MAX);
  if (draw.one_in(2)) value = draw.name();
  if (draw.one_in(8)) value = std::string(127 * 1024 - draw.below(1024), 'v');
  const int deepest = amqp::table_depth_limit - static_cast<int>(draw.below(6));
  for (int depth = draw.one_of({0, 0, 0, 1, 1, deepest}); depth > 0; --depth)
    value = amqp::FieldArray{{value}};
  return value;
}

// A shovel or a migration brings the deaths that another broker has recorded.
std::string draw_properties(Choices& draw) {
  amqp::FieldArray deaths;
  while (!draw.one_in(3))
    deaths.values.emplace_back(
        amqp::FieldTable{{"queue", draw.name()},
                         {"reason", draw.one_of({"expired", "rejected"})},
                         {draw.one_of({"count", "routing-keys", "other"}), draw_value(draw)}});
  amqp::FieldTable headers{{"x-death", deaths}};
  for (const char* name : {"CC", "BCC", "x-death", "x-first-death-queue", "other"})
    if (draw.one_in(4)) headers.set(name, draw_value(draw));
  return amqp::encode_properties({.headers = headers, .expiration = "1"});
}

void check_letter(const queue::Content& letter) {
  CHECK(amqp::fits_header_frame(letter.properties));
  amqp::OutputBuffer out;
  amqp::FrameWriter frames(out, 128 * 1024);
  const ChannelNumber channel(1);
  frames.method(channel, amqp::BasicDeliver{"tag", 1, false, letter.exchange, letter.routing_key});
  frames.content_header(channel, letter.properties, 0);
  ByteWriter backup;
  queue::encode_saved_content(backup, letter);
  const auto restored = queue::decode_saved_content(ByteReader(backup.str()).string());
  CHECK(restored && restored->routing_key == letter.routing_key);
}

void dead_letter_repeatedly(Choices& draw) {
  const catalog::Snapshot catalog;
  std::string properties;
  queue_group::DeadLetterJob job;
  for (int left = 16; left > 0 && draw.next_step(); --left) {
    if (properties.empty() || draw.one_in(2)) {
      do
        properties = draw_properties(draw);
      while (!amqp::fits_header_frame(properties));
      job.content = {.properties = properties, .dead_letter = !draw.one_in(4), .has_bcc = true};
    }
    job.route = {"/", draw.name(), draw_argument(draw)};
    if (draw.one_in(2)) job.route.key = draw_argument(draw);
    job.reason = draw.up_to(queue::DeathReason::delivery_limit);
    job.content = service::address_letter(job, catalog, NodeId(1)).publish.content;
    check_letter(job.content);
  }
}

}  // namespace
}  // namespace warren::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  warren::fuzz::Choices choices(data, size);
  warren::fuzz::dead_letter_repeatedly(choices);
  return 0;
}
