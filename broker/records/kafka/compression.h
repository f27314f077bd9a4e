// The compression of a record batch's records: gzip members, Snappy as one raw block or in the
// framing of the library snappy-java, LZ4 frames and Zstandard frames. A batch does not state its
// unpacked size. Pure: any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "broker/records/entries.h"

namespace warren::records::kafka {

enum class Unpacking : std::uint8_t { done, malformed, too_large };

// Replaces `out`, which never grows beyond `max_bytes`, whatever the data announces.
Unpacking unpack_records(Compression compression, std::string_view data, std::size_t max_bytes,
                         std::string& out);

// Appends a form that every client reads. REQUIRES: `compression` is one of the four codecs.
void pack_records(Compression compression, std::string_view records, std::string& out);

}  // namespace warren::records::kafka
