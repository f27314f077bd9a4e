// WalScanner: finds the operations in the bytes that RocksDB appends to one write-ahead log, in
// pieces of any size. Owned by WalIndex; pure. Decision 0031.
//
//   operation  [tag: u8][column family: varint][key: string][value or end of the range: string]
//
// A deletion of one key has no last field. After any other tag, the rest of the batch is ignored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace warren::storage {

struct WalValue {
  std::uint64_t offset = 0;  // of its first byte in the file
  std::uint64_t size = 0;
  std::uint32_t crc = 0;  // of the key and the value, masked as in a blob file
};

struct WalOperation {
  enum class Kind : std::uint8_t { erase = 0x4, put = 0x5, erase_range = 0xe };  // RocksDB's tags

  Kind kind = Kind::put;
  std::uint32_t family = 0;
  std::string key;
  std::string end;  // of a range, which does not include it
  WalValue value;
};

class WalScanner {
 public:
  using Listener = std::function<void(const WalOperation&)>;

  // Values below `min_crc_bytes` are reported without a valid CRC.
  WalScanner(std::uint64_t min_crc_bytes, Listener listener)
      : min_crc_bytes_(min_crc_bytes), listener_(std::move(listener)) {}

  // Calls the listener for each operation that these bytes complete.
  void append(std::string_view bytes);
  std::uint64_t size() const { return offset_; }

 private:
  enum class Field : std::uint8_t {
    batch_header,
    tag,
    family,
    key_size,
    key,
    value_size,
    value,
    ignored,
  };

  // Each of these three returns how many of the bytes it has used, which is at least one.
  std::size_t read_header(std::string_view bytes);
  std::size_t read_payload(std::string_view bytes);
  std::size_t read_string(std::string_view bytes);
  std::uint32_t extend_crc(std::uint32_t crc, std::string_view bytes) const;
  void read_tag(char tag);
  void read_varint(char byte);
  void begin(Field field, std::uint64_t size = 0);
  void end_string();

  const std::uint64_t min_crc_bytes_;
  const Listener listener_;
  std::uint64_t offset_ = 0;
  std::string header_;  // of a record, while it is incomplete
  std::size_t record_left_ = 0;
  std::uint32_t record_crc_ = 0;  // of its type and its payload
  char record_type_ = 0;
  Field field_ = Field::ignored;
  std::uint64_t field_left_ = 0;  // bytes of a string or of the batch's header
  std::uint64_t varint_ = 0;
  unsigned varint_bits_ = 0;
  WalOperation operation_;
};

}  // namespace warren::storage
