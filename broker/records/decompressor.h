// Decompressor: reverses the compression of a packed entry. Clients write each format with its own
// framing: gzip members, the Snappy framing format, LZ4 frames and Zstandard frames. It keeps the
// libraries' contexts for the next call. Pure: any thread, one at a time.
#pragma once

#include <cstddef>
#include <memory>
#include <span>
#include <string_view>

#include "broker/records/entries.h"

namespace warren::records {

class Decompressor {
 public:
  Decompressor();
  ~Decompressor();
  Decompressor(const Decompressor&) = delete;
  Decompressor& operator=(const Decompressor&) = delete;

  // Returns false unless `data` is intact, ends with its last frame, and fills `out` exactly. It
  // never writes beyond `out`, whatever the data announces.
  bool decompress(Compression compression, std::string_view data, std::span<char> out);

 private:
  struct Contexts;
  std::unique_ptr<Contexts> contexts_;
};

// For example "gzip".
std::string_view name_of(Compression compression);

}  // namespace warren::records
