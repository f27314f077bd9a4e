#include "broker/amqp10_codec/performatives.h"

#include <algorithm>
#include <concepts>
#include <limits>
#include <string>

#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

// Each layout() lists a type's descriptor and fields in wire order, for both FieldReader and
// FieldWriter. A null leaves a field at its default; nonzero() also writes 0 or false as null. A
// string, symbol or binary is mandatory unless its member is a std::optional.
template <typename Fields, typename Composite>
using Access = typename Fields::template Reference<Composite>;

template <typename Fields>
void layout(Fields& f, Access<Fields, Source> source) {
  f.begin(Descriptor::source);
  f.string(source.address);
  f.nonzero(source.durable);
  f.symbol(source.expiry_policy);
  f.nonzero(source.timeout);
  f.nonzero(source.dynamic);
  f.map(source.dynamic_node_properties);
  f.symbol(source.distribution_mode);
  f.map(source.filter);
  f.field(source.default_outcome);
  f.field(source.outcomes);
  f.field(source.capabilities);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Target> target) {
  if (target.coordinator) {
    f.begin(Descriptor::coordinator);
    f.field(target.capabilities);
    return;
  }
  f.begin(Descriptor::target);
  f.string(target.address);
  f.nonzero(target.durable);
  f.symbol(target.expiry_policy);
  f.nonzero(target.timeout);
  f.nonzero(target.dynamic);
  f.map(target.dynamic_node_properties);
  f.field(target.capabilities);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Open> open) {
  f.begin(Descriptor::open);
  f.string(open.container_id);
  f.string(open.hostname);
  f.field(open.max_frame_size);
  f.field(open.channel_max);
  f.nonzero(open.idle_time_out);
  f.skip();  // outgoing-locales
  f.skip();  // incoming-locales
  f.field(open.offered_capabilities);
  f.field(open.desired_capabilities);
  f.map(open.properties);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Begin> begin) {
  f.begin(Descriptor::begin);
  f.field(begin.remote_channel);
  f.mandatory(begin.next_outgoing_id);
  f.mandatory(begin.incoming_window);
  f.mandatory(begin.outgoing_window);
  f.field(begin.handle_max);
  f.field(begin.offered_capabilities);
  f.field(begin.desired_capabilities);
  f.map(begin.properties);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Attach> attach) {
  f.begin(Descriptor::attach);
  f.string(attach.name);
  f.mandatory(attach.handle);
  f.mandatory(attach.role);
  f.field(attach.snd_settle_mode);
  f.field(attach.rcv_settle_mode);
  f.field(attach.source);
  f.field(attach.target);
  f.map(attach.unsettled);
  f.nonzero(attach.incomplete_unsettled);
  f.field(attach.initial_delivery_count);
  f.nonzero(attach.max_message_size);
  f.field(attach.offered_capabilities);
  f.field(attach.desired_capabilities);
  f.map(attach.properties);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Flow> flow) {
  f.begin(Descriptor::flow);
  f.field(flow.next_incoming_id);
  f.mandatory(flow.incoming_window);
  f.mandatory(flow.next_outgoing_id);
  f.mandatory(flow.outgoing_window);
  f.field(flow.handle);
  f.field(flow.delivery_count);
  f.field(flow.link_credit);
  f.field(flow.available);
  f.nonzero(flow.drain);
  f.nonzero(flow.echo);
  f.map(flow.properties);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Transfer> transfer) {
  f.begin(Descriptor::transfer);
  f.mandatory(transfer.handle);
  f.field(transfer.delivery_id);
  f.binary(transfer.delivery_tag);
  f.field(transfer.message_format);
  f.field(transfer.settled);
  f.nonzero(transfer.more);
  f.field(transfer.rcv_settle_mode);
  f.field(transfer.state);
  f.nonzero(transfer.resume);
  f.nonzero(transfer.aborted);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Disposition> disposition) {
  f.begin(Descriptor::disposition);
  f.mandatory(disposition.role);
  f.mandatory(disposition.first);
  f.field(disposition.last);
  f.field(disposition.settled);
  f.field(disposition.state);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Detach> detach) {
  f.begin(Descriptor::detach);
  f.mandatory(detach.handle);
  f.nonzero(detach.closed);
  f.field(detach.error);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, End> end) {
  f.begin(Descriptor::end);
  f.field(end.error);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Close> close) {
  f.begin(Descriptor::close);
  f.field(close.error);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, SaslMechanisms> sasl) {
  f.begin(Descriptor::sasl_mechanisms);
  f.field(sasl.mechanisms);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, SaslInit> sasl) {
  f.begin(Descriptor::sasl_init);
  f.symbol(sasl.mechanism);
  f.binary(sasl.initial_response);
  f.string(sasl.hostname);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, SaslChallenge> sasl) {
  f.begin(Descriptor::sasl_challenge);
  f.binary(sasl.challenge);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, SaslResponse> sasl) {
  f.begin(Descriptor::sasl_response);
  f.binary(sasl.response);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, SaslOutcome> sasl) {
  f.begin(Descriptor::sasl_outcome);
  f.mandatory(sasl.code);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Declare> declare) {
  f.begin(Descriptor::declare);
  f.field(declare.global_id);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Discharge> discharge) {
  f.begin(Descriptor::discharge);
  f.binary(discharge.txn_id);
  f.field(discharge.fail);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Header> header) {
  f.begin(Descriptor::header);
  f.field(header.durable);
  f.field(header.priority);
  f.field(header.ttl);
  f.nonzero(header.first_acquirer);
  f.nonzero(header.delivery_count);
}

template <typename Fields>
void layout(Fields& f, Access<Fields, Properties> properties) {
  f.begin(Descriptor::properties);
  f.field(properties.message_id);
  f.binary(properties.user_id);
  f.string(properties.to);
  f.string(properties.subject);
  f.string(properties.reply_to);
  f.field(properties.correlation_id);
  f.symbol(properties.content_type);
  f.symbol(properties.content_encoding);
  f.field(properties.absolute_expiry_time);
  f.field(properties.creation_time);
  f.string(properties.group_id);
  f.field(properties.group_sequence);
  f.string(properties.reply_to_group_id);
}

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
  layout(fields, source);
  return fields.ok();
}

bool FieldReader::read(Value value, Target& target) {
  target.coordinator = value.descriptor() == Descriptor::coordinator;
  FieldReader fields(value);
  layout(fields, target);
  return fields.ok();
}

class FieldWriter {
 public:
  template <typename Composite>
  using Reference = const Composite&;

  explicit FieldWriter(Writer& writer) : writer_(writer) {}

  void begin(Descriptor descriptor) { list_ = writer_.begin_composite(descriptor); }
  void end() { writer_.end(list_); }

  template <typename T>
  void mandatory(const T& member) {
    field(member);
  }
  template <typename T>
  void nonzero(T member) {
    member == T{} ? skip() : field(member);
  }
  void binary(std::optional<std::string_view> bytes) {
    bytes ? writer_.binary(*bytes) : writer_.null();
  }
  void string(std::optional<std::string_view> text) {
    text ? writer_.string(*text) : writer_.null();
  }
  void symbol(std::optional<std::string_view> text) {
    text ? writer_.symbol(*text) : writer_.null();
  }
  void map(Value value) { writer_.value(value); }
  void skip() { writer_.null(); }

  template <typename T>
  void field(const std::optional<T>& member) {
    member ? field(*member) : skip();
  }
  void field(bool flag) { writer_.boolean(flag); }
  void field(std::uint8_t number) { writer_.u8(number); }
  void field(std::uint16_t number) { writer_.u16(number); }
  void field(std::uint32_t number) { writer_.u32(number); }
  void field(std::uint64_t number) { writer_.u64(number); }
  void field(std::int64_t unix_ms) { writer_.timestamp(unix_ms); }
  void field(Role role) { writer_.boolean(role == Role::receiver); }
  void field(SenderSettleMode mode) { writer_.u8(static_cast<std::uint8_t>(mode)); }
  void field(ReceiverSettleMode mode) { writer_.u8(static_cast<std::uint8_t>(mode)); }
  void field(SaslCode code) { writer_.u8(static_cast<std::uint8_t>(code)); }
  void field(Value value) { writer_.value(value); }
  void field(const Symbols& symbols) {
    symbols.empty() ? writer_.null() : writer_.symbol_array(symbols);
  }
  void field(const Source& source) { encode(writer_, source); }
  void field(const Target& target) { encode(writer_, target); }
  void field(const AmqpError& error);
  void field(const DeliveryState& state);

 private:
  void outcome(const DeliveryState& state);

  Writer& writer_;
  Writer::Compound list_;
};

void FieldWriter::field(const AmqpError& error) {
  const auto list = writer_.begin_composite(Descriptor::error);
  writer_.symbol(error.condition);
  // A description may quote bytes that the peer sent.
  error.description.empty() ? writer_.null() : writer_.string(as_utf8(error.description));
  writer_.value(Value::of(error.info)).end(list);
}

void FieldWriter::field(const DeliveryState& state) {
  if (!state.txn_id || state.outcome == Outcome::declared) return outcome(state);
  const auto list = writer_.begin_composite(Descriptor::transactional_state);
  writer_.binary(*state.txn_id);
  outcome(state);
  writer_.end(list);
}

void FieldWriter::outcome(const DeliveryState& state) {
  FieldWriter fields(writer_);
  switch (state.outcome) {
    case Outcome::none:
      return skip();
    case Outcome::received:
      fields.begin(Descriptor::received);
      writer_.u32(0).u64(0);  // the section and offset matter only for resuming a link
      break;
    case Outcome::accepted:
      fields.begin(Descriptor::accepted);
      break;
    case Outcome::released:
      fields.begin(Descriptor::released);
      break;
    case Outcome::rejected:
      fields.begin(Descriptor::rejected);
      fields.field(state.error);
      break;
    case Outcome::modified:
      fields.begin(Descriptor::modified);
      fields.field(state.delivery_failed);
      fields.field(state.undeliverable_here);
      fields.map(state.message_annotations);
      break;
    case Outcome::declared:
      fields.begin(Descriptor::declared);
      fields.binary(state.txn_id);
      break;
  }
  fields.end();
}

}  // namespace

bool has_symbol(const Symbols& symbols, std::string_view wanted) {
  return std::ranges::find(symbols, wanted) != symbols.end();
}

template <typename Composite>
Expected<Composite> decode(Value described) {
  Expected<Composite> composite(std::in_place);
  FieldReader fields(described);
  layout(fields, *composite);
  if (!fields.ok()) composite = fields.error();
  return composite;
}

template <typename Composite>
void encode(Writer& writer, const Composite& composite) {
  FieldWriter fields(writer);
  layout(fields, composite);
  fields.end();
}

void encode(Writer& writer, const DeliveryState& state) {
  FieldWriter(writer).field(state);
}

template Expected<Open> decode<Open>(Value);
template void encode(Writer&, const Open&);
template Expected<Begin> decode<Begin>(Value);
template void encode(Writer&, const Begin&);
template Expected<Attach> decode<Attach>(Value);
template void encode(Writer&, const Attach&);
template Expected<Flow> decode<Flow>(Value);
template void encode(Writer&, const Flow&);
template Expected<Transfer> decode<Transfer>(Value);
template void encode(Writer&, const Transfer&);
template Expected<Disposition> decode<Disposition>(Value);
template void encode(Writer&, const Disposition&);
template Expected<Detach> decode<Detach>(Value);
template void encode(Writer&, const Detach&);
template Expected<End> decode<End>(Value);
template void encode(Writer&, const End&);
template Expected<Close> decode<Close>(Value);
template void encode(Writer&, const Close&);
template Expected<SaslMechanisms> decode<SaslMechanisms>(Value);
template void encode(Writer&, const SaslMechanisms&);
template Expected<SaslInit> decode<SaslInit>(Value);
template void encode(Writer&, const SaslInit&);
template Expected<SaslChallenge> decode<SaslChallenge>(Value);
template void encode(Writer&, const SaslChallenge&);
template Expected<SaslResponse> decode<SaslResponse>(Value);
template void encode(Writer&, const SaslResponse&);
template Expected<SaslOutcome> decode<SaslOutcome>(Value);
template void encode(Writer&, const SaslOutcome&);
template Expected<Declare> decode<Declare>(Value);
template void encode(Writer&, const Declare&);
template Expected<Discharge> decode<Discharge>(Value);
template void encode(Writer&, const Discharge&);
template Expected<Header> decode<Header>(Value);
template void encode(Writer&, const Header&);
template Expected<Properties> decode<Properties>(Value);
template void encode(Writer&, const Properties&);

}  // namespace warren::amqp10
