#include "storage/linked_blobs/blob_layout.h"

#include "storage/keys.h"

namespace warren::storage {

namespace {

constexpr std::string_view magic = "WARRENLB";

}  // namespace

std::string link_path(const std::string& blob_path, std::uint8_t link) {
  return blob_path + '.' + std::to_string(link);
}

std::string encode(const BlobExtent& extent) {
  return Encoder().u64(extent.start).u8(extent.link).u64(extent.offset).take();
}

std::string encode(const BlobTrailer& trailer) {
  return std::string(magic) +
         Encoder().u64(trailer.size).u64(trailer.table_offset).u64(trailer.extents).take();
}

BlobExtent decode_extent(std::string_view bytes) {
  Decoder in(bytes);
  return {in.u64(), in.u8(), in.u64()};
}

std::optional<BlobTrailer> decode_trailer(std::string_view bytes, std::uint64_t file_size) {
  if (bytes.size() != BlobTrailer::encoded_bytes || !bytes.starts_with(magic)) return std::nullopt;
  Decoder in(bytes.substr(magic.size()));
  const BlobTrailer trailer{in.u64(), in.u64(), in.u64()};
  if (trailer.extents == 0 || trailer.extents > file_size || trailer.table_offset > file_size)
    return std::nullopt;
  const std::uint64_t end = trailer.table_offset + trailer.extents * BlobExtent::encoded_bytes;
  return end + bytes.size() == file_size ? std::optional(trailer) : std::nullopt;
}

}  // namespace warren::storage
