#include "broker/service/log/large_rows/body_piece.h"

#include <functional>

namespace warren::service {

namespace {

// Returns where `slice` begins in `whole`, if it lies within it.
std::optional<std::size_t> place_of_slice(const Bytes& slice, const Bytes& whole) {
  const std::less<const char*> is_before;
  if (slice.empty() || is_before(slice.data(), whole.data()) ||
      is_before(whole.data() + whole.size(), slice.data() + slice.size()))
    return std::nullopt;
  return static_cast<std::size_t>(slice.data() - whole.data());
}

}  // namespace

std::optional<Bytes> BodyPiece::Stored::cut_from(
    const std::optional<queue::Content>& fetched) const {
  if (!fetched || fetched->body.size() != part.size) return std::nullopt;
  return Bytes(fetched->owner, fetched->body.substr(begin, size));
}

std::size_t refer_to_parts(std::span<BodyPiece> pieces, std::span<const Bytes> parts,
                           std::span<const queue::BodyPart> places) {
  std::size_t replaced = 0;
  for (BodyPiece& piece : pieces)
    for (std::size_t i = 0; i < parts.size(); ++i)
      if (const auto begin = place_of_slice(piece.bytes, parts[i])) {
        replaced += piece.bytes.size();
        piece = {Bytes(), BodyPiece::Stored{places[i], *begin, piece.bytes.size()}};
      }
  if (replaced > 0)
    for (BodyPiece& piece : pieces)
      if (!piece.stored) piece.bytes = Bytes::copy_of(piece.bytes.view());
  return replaced;
}

}  // namespace warren::service
