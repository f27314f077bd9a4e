// SlotTable: the claims on any number of jobs. A job's key decides its slot, and the table gives
// each slot to at most one member. So a new job needs no write, and a failover needs only one. The
// catalog stores it as an internal parameter. A pure value: any thread.
#pragma once

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/jobs/owner.h"

namespace warren::jobs {

// This number and slot_of() are part of the stored format.
inline constexpr std::size_t slot_count = 256;
using Slots = std::bitset<slot_count>;

std::size_t slot_of(std::string_view key);

struct SlotTable {
  struct Member {
    Owner owner;
    // The owner's lease in which it last confirmed its slots. 0: it has not done so.
    std::uint64_t lease = 0;
    Slots slots;

    bool operator==(const Member&) const = default;
  };

  // Every write increases it, so a compare-and-set that was delayed cannot succeed later.
  std::uint64_t revision = 0;
  std::vector<Member> members;

  static SlotTable read(std::string_view text);
  std::string text() const;

  // Both return null if there is none.
  const Member* member(const Owner& owner) const;
  const Member* holder_of(std::size_t slot) const;

  bool operator==(const SlotTable&) const = default;
};

}  // namespace warren::jobs
