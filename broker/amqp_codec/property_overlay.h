// Sets headers and the timestamp in raw properties without decoding them. It allocates only if its
// output must grow. Pure: any thread. Source: AMQP 0-9-1 §4.2.6.1.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "broker/amqp_codec/properties.h"

namespace warren::amqp {

struct PropertyOverlay {
  std::string_view headers;  // encoded fields, which replace those of the same names
  std::optional<std::uint64_t> timestamp;
};

// `fields` are encoded, without their length.
bool has_field(std::string_view fields, std::string_view name);

// Replaces `out` with `raw` and the overlay. REQUIRES: `scan` is the scan of `raw`, and no argument
// points into `out`.
void write_overlaid(std::string& out, std::string_view raw, const PropertyScan& scan,
                    const PropertyOverlay& overlay);

// Removes the property user-id in place. REQUIRES: `raw` is valid.
void erase_user_id(std::string& raw);

}  // namespace warren::amqp
