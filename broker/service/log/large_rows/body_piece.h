// BodyPiece: some bytes that a client is to get, or their place in a part of a large body. Places
// let a large row wait for a slow socket without staying in memory. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "broker/base/bytes.h"
#include "broker/queue/content.h"

namespace warren::service {

// A larger body does not wait in memory for its client.
inline constexpr std::size_t largest_kept_body = 2u << 20;

struct BodyPiece {
  struct Stored {
    queue::BodyPart part;
    std::size_t begin = 0, size = 0;

    // Returns nothing if `fetched` is not that part, because its row has been removed.
    std::optional<Bytes> cut_from(const std::optional<queue::Content>& fetched) const;
  };

  Bytes bytes;
  std::optional<Stored> stored{};
};

// Replaces the pieces that lie in `parts` by their places, and returns their size. If there are
// any, it copies the other pieces, whose owner would keep the parts alive. `places` has the place
// of each part.
std::size_t refer_to_parts(std::span<BodyPiece> pieces, std::span<const Bytes> parts,
                           std::span<const queue::BodyPart> places);

}  // namespace warren::service
