#include "broker/amqp10_codec/value.h"

#include <array>
#include <bit>
#include <initializer_list>

namespace warren::amqp10 {

namespace {

constexpr std::uint8_t described_code = 0x00;
constexpr std::uint8_t first_sized_code = 0xa0;
constexpr std::uint8_t first_compound_code = 0xc0;
constexpr std::uint8_t first_array_code = 0xe0;
// Bounds what must be buffered before the size of a described value is known.
constexpr std::size_t descriptor_bytes_limit = 255;

constexpr std::array<Type, 256> types_by_code = [] {
  std::array<Type, 256> types{};
  types.fill(Type::invalid);
  const auto set = [&types](Type type, std::initializer_list<std::uint8_t> codes) {
    for (const std::uint8_t code : codes)
      types[code] = type;
  };
  set(Type::described, {described_code});
  set(Type::null, {0x40});
  set(Type::boolean, {0x41, 0x42, 0x56});
  set(Type::u8, {0x50});
  set(Type::u16, {0x60});
  set(Type::u32, {0x43, 0x52, 0x70});
  set(Type::u64, {0x44, 0x53, 0x80});
  set(Type::i8, {0x51});
  set(Type::i16, {0x61});
  set(Type::i32, {0x54, 0x71});
  set(Type::i64, {0x55, 0x81});
  set(Type::f32, {0x72});
  set(Type::f64, {0x82});
  set(Type::decimal, {0x74, 0x84, 0x94});
  set(Type::character, {0x73});
  set(Type::timestamp, {0x83});
  set(Type::uuid, {0x98});
  set(Type::binary, {0xa0, 0xb0});
  set(Type::string, {0xa1, 0xb1});
  set(Type::symbol, {0xa3, 0xb3});
  set(Type::list, {0x45, 0xc0, 0xd0});
  set(Type::map, {0xc1, 0xd1});
  set(Type::array, {0xe0, 0xf0});
  return types;
}();

// The width of a fixed-size value, or of the size and count fields of any other.
std::size_t width_of(std::uint8_t code) {
  static constexpr std::uint8_t widths[] = {0, 0, 0, 0, 0, 1, 2, 4, 8, 16, 1, 4, 1, 4, 1, 4};
  return widths[code >> 4];
}

std::uint64_t load_unsigned(std::string_view bytes) {
  std::uint64_t number = 0;
  for (const char byte : bytes)
    number = number << 8 | static_cast<std::uint8_t>(byte);
  return number;
}

// REQUIRES: 1 to 8 bytes.
std::int64_t load_signed(std::string_view bytes) {
  const std::size_t unused_bits = 64 - 8 * bytes.size();
  return static_cast<std::int64_t>(load_unsigned(bytes) << unused_bits) >> unused_bits;
}

bool is_unsigned_type(Type type) {
  return type >= Type::u8 && type <= Type::u64;
}
bool is_signed_type(Type type) {
  return type >= Type::i8 && type <= Type::i64;
}

// The take functions remove something from the front of `unread`, and fail if it is incomplete.
bool take_code(std::string_view& unread, std::uint8_t& code) {
  if (unread.empty()) return false;
  code = static_cast<std::uint8_t>(unread.front());
  unread.remove_prefix(1);
  return true;
}

bool take_size(std::string_view& unread, std::uint8_t code, std::size_t& size) {
  const std::size_t width = width_of(code);
  size = width;
  if (code < first_sized_code) return true;
  if (unread.size() < width) return false;
  size = width == 1 ? static_cast<std::uint8_t>(unread.front()) : load_unsigned({unread.data(), 4});
  unread.remove_prefix(width);
  return true;
}

bool take_content(std::string_view& unread, std::uint8_t code, Value& value) {
  std::size_t size = 0;
  if (!take_size(unread, code, size) || size > unread.size()) return false;
  value = Value(code, {unread.data(), size});
  unread.remove_prefix(size);
  return true;
}

bool take_described(std::string_view& unread, Value& value) {
  const Extent extent = extent_of(unread);
  const std::size_t size = extent.prefix_bytes + extent.content_bytes;
  if (extent.status != Extent::Status::known || size > unread.size()) return false;
  value = Value(described_code, unread.substr(1, size - 1));
  unread.remove_prefix(size);
  return true;
}

bool take_value(std::string_view& unread, Value& value) {
  if (unread.starts_with('\0')) return take_described(unread, value);
  std::uint8_t code = 0;
  return take_code(unread, code) && take_content(unread, code, value);
}

// Every client sends small codes in this form.
bool starts_with_small_ulong(std::string_view bytes) {
  return bytes.size() >= 2 && bytes.front() == '\x53';
}

bool is_descriptor_code(std::uint8_t code) {
  return code != described_code && code < first_compound_code &&
         types_by_code[code] != Type::invalid;
}

Extent::Status skip_descriptor(std::string_view& unread) {
  std::uint8_t code = 0;
  std::size_t size = 0;
  if (!take_code(unread, code)) return Extent::Status::incomplete;
  if (!is_descriptor_code(code)) return Extent::Status::malformed;
  if (!take_size(unread, code, size)) return Extent::Status::incomplete;
  if (size > descriptor_bytes_limit) return Extent::Status::malformed;
  if (size > unread.size()) return Extent::Status::incomplete;
  unread.remove_prefix(size);
  return Extent::Status::known;
}

// Removes any descriptors and the format code, and records them in `extent`.
Extent::Status take_constructor(std::string_view& unread, Extent& extent) {
  while (take_code(unread, extent.code)) {
    if (types_by_code[extent.code] == Type::invalid) return Extent::Status::malformed;
    if (extent.code != described_code) return Extent::Status::known;
    if (++extent.descriptors > value_depth_limit) return Extent::Status::malformed;
    const Extent::Status status = skip_descriptor(unread);
    if (status != Extent::Status::known) return status;
  }
  return Extent::Status::incomplete;
}

Descriptor read_descriptor(std::string_view bytes) {
  if (starts_with_small_ulong(bytes)) return Descriptor{static_cast<std::uint8_t>(bytes[1])};
  const Value value = Value::of(bytes);
  if (value.type() == Type::u64) return Descriptor{load_unsigned(value.content())};
  return value.type() == Type::symbol ? descriptor_named(value.content()) : Descriptor::unknown;
}

// The remaining limits on the values in one performative or section.
struct ValueBudget {
  int values = value_count_limit;
  // In all arrays together. Otherwise a few hundred bytes could cost as much as the largest value.
  int zero_width_elements = 4 * zero_width_element_limit;
};

// Returns what is wrong with the value, or null.
const char* find_defect(Value value, int depth, ValueBudget& budget) {
  const Type type = value.type();
  if (type < Type::list) return nullptr;
  if (type == Type::invalid) return "unknown format code";
  if (depth == value_depth_limit) return "values are nested too deeply";
  if (type == Type::described) return find_defect(value.described(), depth + 1, budget);
  Items items(value);
  if (type == Type::map && items.remaining() % 2 != 0) return "a map has a key without a value";
  for (Value item; items.next(item);) {
    if (type == Type::array && width_of(item.code()) == 0) --budget.zero_width_elements;
    if (--budget.values < 0 || budget.zero_width_elements < 0) return "too many values";
    if (item.type() < Type::list) continue;
    if (const char* defect = find_defect(item, depth + 1, budget)) return defect;
  }
  return items.is_complete() ? nullptr : "a list, map or array has a wrong size or count";
}

}  // namespace

Value Value::of(std::string_view encoded) {
  Value value;
  return take_value(encoded, value) ? value : Value();
}

Type Value::type() const {
  return types_by_code[code_];
}

std::optional<bool> Value::as_bool() const {
  if (type() != Type::boolean) return std::nullopt;
  return code_ == 0x41 || load_unsigned(content()) != 0;
}

std::optional<std::uint64_t> Value::as_unsigned() const {
  if (is_unsigned_type(type()) || (is_signed_type(type()) && load_signed(content()) >= 0))
    return load_unsigned(content());
  return std::nullopt;
}

std::optional<std::int64_t> Value::as_integer() const {
  if (is_signed_type(type())) return load_signed(content());
  const std::optional<std::uint64_t> number = as_unsigned();
  if (!number || *number > std::uint64_t{INT64_MAX}) return std::nullopt;
  return static_cast<std::int64_t>(*number);
}

std::optional<double> Value::as_double() const {
  if (type() == Type::f64) return std::bit_cast<double>(load_unsigned(content()));
  if (type() != Type::f32) return std::nullopt;
  return std::bit_cast<float>(static_cast<std::uint32_t>(load_unsigned(content())));
}

std::optional<std::int64_t> Value::as_timestamp() const {
  if (type() != Type::timestamp) return std::nullopt;
  return load_signed(content());
}

std::optional<std::string_view> Value::as_text() const {
  if (type() != Type::string && type() != Type::symbol) return std::nullopt;
  return content();
}

std::optional<std::string_view> Value::as_binary() const {
  if (type() != Type::binary) return std::nullopt;
  return content();
}

Descriptor Value::descriptor() const {
  return code_ == described_code ? read_descriptor(content()) : Descriptor::unknown;
}

Value Value::descriptor_value() const {
  return code_ == described_code ? of(content()) : Value();
}

Value Value::described() const {
  std::string_view unread = content();
  if (code_ != described_code || skip_descriptor(unread) != Extent::Status::known) return {};
  return of(unread);
}

Items Value::items() const {
  return Items(*this);
}

Value Value::find(std::string_view key) const {
  if (type() != Type::map) return {};
  Items entries(*this);
  for (Value name, value; entries.next(name, value);)
    if (name.as_text() == key) return value;
  return {};
}

Items::Items(Value compound) {
  if (compound.code() < first_compound_code) return;
  unread_ = compound.content();
  std::size_t count = 0;
  malformed_ = !take_size(unread_, compound.code(), count);
  remaining_ = static_cast<std::uint32_t>(count);
  if (!malformed_ && compound.code() >= first_array_code) malformed_ = !read_element_constructor();
  if (malformed_) remaining_ = 0;
}

bool Items::read_element_constructor() {
  if (remaining_ == 0 && unread_.empty()) return true;  // some encoders omit it then
  Extent element;
  if (take_constructor(unread_, element) != Extent::Status::known) return false;
  element_code_ = element.code;
  return width_of(element_code_) > 0 || remaining_ <= zero_width_element_limit;
}

bool Items::next(Value& item) {
  if (remaining_ == 0) return false;
  --remaining_;
  if (element_code_ == 0 ? take_value(unread_, item) : take_content(unread_, element_code_, item))
    return true;
  malformed_ = true;
  remaining_ = 0;
  return false;
}

Expected<Value> read_value(std::string_view& unread) {
  Value value;
  if (!take_value(unread, value))
    return failure(condition::decode_error, "a value is incomplete or has a bad constructor");
  ValueBudget budget;
  if (const char* defect = find_defect(value, 0, budget))
    return failure(condition::decode_error, defect);
  return value;
}

Extent extent_of(std::string_view start) {
  Extent extent;
  std::string_view unread = start;
  extent.status = take_constructor(unread, extent);
  if (extent.status != Extent::Status::known) return extent;
  if (!take_size(unread, extent.code, extent.content_bytes)) return {};
  extent.prefix_bytes = start.size() - unread.size();
  return extent;
}

Descriptor descriptor_at(std::string_view start) {
  return start.starts_with('\0') ? read_descriptor(start.substr(1)) : Descriptor::unknown;
}

}  // namespace warren::amqp10
