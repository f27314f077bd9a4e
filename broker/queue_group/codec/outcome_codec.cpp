#include "broker/queue_group/codec/outcome_codec.h"

#include "broker/base/codec.h"

namespace warren::queue_group {

namespace {

// Added to a code if Outcome::first_offset follows the value (feature level 4).
constexpr std::uint64_t has_first_offset = 64;

}  // namespace

std::string encode_outcomes(std::span<const queue::Outcome> outcomes) {
  ByteWriter out;
  for (std::size_t i = 0; i < outcomes.size();) {
    std::size_t end = i;
    while (end < outcomes.size() && outcomes[end] == outcomes[i])
      ++end;
    out.varint(end - i);
    const auto& [code, value, first_offset] = outcomes[i];
    out.varint(static_cast<std::uint64_t>(code) | (first_offset != 0 ? has_first_offset : 0));
    out.varint(value);
    if (first_offset != 0) out.varint(first_offset);
    i = end;
  }
  return out.take();
}

Result<std::vector<queue::Outcome>> decode_outcomes(std::string_view octets, std::size_t expected) {
  ByteReader in(octets);
  std::vector<queue::Outcome> outcomes;
  while (in.ok() && !in.at_end()) {
    std::uint64_t count = in.varint();
    std::uint64_t code = in.varint();
    std::uint64_t value = in.varint();
    const std::uint64_t first_offset = (code & has_first_offset) != 0 ? in.varint() : 0;
    code &= ~has_first_offset;
    if (code > static_cast<std::uint64_t>(queue::OutcomeCode::repeated) || count == 0 ||
        count > expected - outcomes.size())
      return fail(ReplyCode::internal_error, "malformed outcomes");
    outcomes.insert(outcomes.end(), count,
                    {static_cast<queue::OutcomeCode>(code), value, first_offset});
  }
  if (!in.ok() || outcomes.size() != expected)
    return fail(ReplyCode::internal_error, "malformed outcomes");
  return outcomes;
}

}  // namespace warren::queue_group
