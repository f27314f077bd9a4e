// Implements decode() of performatives.h.
#include <concepts>
#include <limits>
#include <string>

#include "broker/amqp10_codec/performative_layouts.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

// Reads the fields of one composite. Check ok() at the end.
class FieldReader {
 public:
  template <typename Composite>
  using Reference = Composite&;

  explicit FieldReader(Value described) : described_(described) {}

  void begin(Descriptor expected) {
    expected_ = expected;
    const Value list = described_.described();
    ok_ = described_.descriptor() == expected && list.type() == Type::list;
    items_ = list.items();
  }
  template <typename T>
  void field(T& member) {
    const Value value = next();
    if (!value.is_null()) ok_ = read(value, member);
  }
  template <typename T>
  void mandatory(T& member) {
    const Value value = next();
    ok_ = !value.is_null() && read(value, member);
  }
  template <typename T>
  void nonzero(T& member) {
    field(member);
  }
  void binary(std::string_view& member) { mandatory(member); }
  void binary(std::optional<std::string_view>& member) { field(member); }
  void string(std::string_view& member) { ok_ = read_text(next(), member); }
  void string(std::optional<std::string_view>& member) {
    const Value value = next();
    if (!value.is_null()) ok_ = read_text(value, member.emplace());
  }
  template <typename T>
  void symbol(T& member) {
    string(member);
  }
  void map(Value& member) {
    member = next();
    if (!member.is_null()) ok_ = member.type() == Type::map;
  }
  void skip() { next(); }

  bool ok() const { return ok_; }
  std::unexpected<AmqpError> error() const {
    const std::string name(symbol_of(expected_));
    if (position_ == 0) return failure(condition::decode_error, "expected " + name);
    return failure(condition::decode_error,
                   "field " + std::to_string(position_) + " of " + name + " is missing or invalid");
  }

 private:
  // Returns null after an error, so that the first error is kept.
  Value next() {
    if (!ok_) return {};
    ++position_;
    return items_.next();
  }

  template <typename T>
  static bool read(Value value, std::optional<T>& member) {
    return read(value, member.emplace());
  }
  template <std::unsigned_integral T>
  static bool read(Value value, T& number) {
    return read_up_to(value, number, std::numeric_limits<T>::max());
  }
  template <typename T>
  static bool read_up_to(Value value, T& member, T highest) {
    const std::optional<std::uint64_t> number = value.as_unsigned();
    if (!number || *number > static_cast<std::uint64_t>(highest)) return false;
    member = static_cast<T>(*number);
    return true;
  }
  static bool read(Value value, SenderSettleMode& mode) {
    return read_up_to(value, mode, SenderSettleMode::mixed);
  }
  static bool read(Value value, ReceiverSettleMode& mode) {
    return read_up_to(value, mode, ReceiverSettleMode::second);
  }
  static bool read(Value value, SaslCode& code) {
    return read_up_to(value, code, SaslCode::sys_temp);
  }
  static bool read(Value value, bool& flag) {
    flag = value.as_bool().value_or(false);
    return value.type() == Type::boolean;
  }
  static bool read(Value value, Role& role) {
    role = value.as_bool().value_or(false) ? Role::receiver : Role::sender;
    return value.type() == Type::boolean;
  }
  static bool read(Value value, std::int64_t& unix_ms) {
    unix_ms = value.as_timestamp().value_or(0);
    return value.type() == Type::timestamp;
  }
  static bool read(Value value, Value& any) {
    any = value;
    return true;
  }
  static bool read(Value value, std::string_view& bytes) {
    bytes = value.content();
    return value.as_binary() || value.as_text();
  }
  static bool read_text(Value value, std::string_view& text) {
    text = value.content();
    return value.as_text() && is_utf8(text);
  }
  static bool read(Value value, Symbols& symbols);
  static bool read(Value value, AmqpError& error);
  static bool read(Value value, DeliveryState& state);
  static bool read(Value value, Source& source);
  static bool read(Value value, Target& target);

  Value described_;
  Descriptor expected_ = Descriptor::unknown;
  Items items_;
  int position_ = 0;  // of the latest field, from 1
  bool ok_ = true;
};

bool FieldReader::read(Value value, Symbols& symbols) {
  if (value.type() != Type::array && value.type() != Type::list)
    return read_text(value, symbols.emplace_back());
  Items items = value.items();
  for (Value item; items.next(item);)
    if (!read_text(item, symbols.emplace_back())) return false;
  return true;
}

bool FieldReader::read(Value value, AmqpError& error) {
  std::string_view name;
  std::optional<std::string_view> description;
  Value info;
  FieldReader fields(value);
  fields.begin(Descriptor::error);
  fields.symbol(name);
  fields.field(description);
  fields.map(info);
  error.condition = name;
  error.description = as_utf8(std::string(description.value_or("")));
  if (!info.is_null()) error.info = encode_value(info);
  return fields.ok();
}

bool FieldReader::read(Value value, DeliveryState& state) {
  const Descriptor kind = value.descriptor();
  FieldReader fields(value);
  fields.begin(kind);
  switch (kind) {
    case Descriptor::received:
      state.outcome = Outcome::received;
      break;
    case Descriptor::accepted:
      state.outcome = Outcome::accepted;
      break;
    case Descriptor::released:
      state.outcome = Outcome::released;
      break;
    case Descriptor::rejected:
      state.outcome = Outcome::rejected;
      fields.field(state.error);
      break;
    case Descriptor::modified:
      state.outcome = Outcome::modified;
      fields.field(state.delivery_failed);
      fields.field(state.undeliverable_here);
      fields.map(state.message_annotations);
      break;
    case Descriptor::declared:
      if (state.txn_id) return false;
      state.outcome = Outcome::declared;
      fields.mandatory(state.txn_id);
      break;
    case Descriptor::transactional_state:
      if (state.txn_id) return false;
      fields.mandatory(state.txn_id);
      fields.field(state);
      break;
    default:
      return false;
  }
  return fields.ok();
}

bool FieldReader::read(Value value, Source& source) {
  FieldReader fields(value);
  layouts::layout(fields, source);
  return fields.ok();
}

bool FieldReader::read(Value value, Target& target) {
  target.coordinator = value.descriptor() == Descriptor::coordinator;
  FieldReader fields(value);
  layouts::layout(fields, target);
  return fields.ok();
}

}  // namespace

template <typename Composite>
Expected<Composite> decode(Value described) {
  Expected<Composite> composite(std::in_place);
  FieldReader fields(described);
  layouts::layout(fields, *composite);
  if (!fields.ok()) composite = fields.error();
  return composite;
}

template Expected<Open> decode<Open>(Value);
template Expected<Begin> decode<Begin>(Value);
template Expected<Attach> decode<Attach>(Value);
template Expected<Flow> decode<Flow>(Value);
template Expected<Transfer> decode<Transfer>(Value);
template Expected<Disposition> decode<Disposition>(Value);
template Expected<Detach> decode<Detach>(Value);
template Expected<End> decode<End>(Value);
template Expected<Close> decode<Close>(Value);
template Expected<SaslMechanisms> decode<SaslMechanisms>(Value);
template Expected<SaslInit> decode<SaslInit>(Value);
template Expected<SaslChallenge> decode<SaslChallenge>(Value);
template Expected<SaslResponse> decode<SaslResponse>(Value);
template Expected<SaslOutcome> decode<SaslOutcome>(Value);
template Expected<Declare> decode<Declare>(Value);
template Expected<Discharge> decode<Discharge>(Value);
template Expected<Header> decode<Header>(Value);
template Expected<Properties> decode<Properties>(Value);

}  // namespace warren::amqp10
