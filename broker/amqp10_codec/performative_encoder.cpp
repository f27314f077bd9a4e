// Implements encode() of performatives.h.
#include "broker/amqp10_codec/performative_layouts.h"
#include "broker/base/utf8.h"

namespace warren::amqp10 {

namespace {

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

template <typename Composite>
void encode(Writer& writer, const Composite& composite) {
  FieldWriter fields(writer);
  layouts::layout(fields, composite);
  fields.end();
}

void encode(Writer& writer, const DeliveryState& state) {
  FieldWriter(writer).field(state);
}

template void encode(Writer&, const Open&);
template void encode(Writer&, const Begin&);
template void encode(Writer&, const Attach&);
template void encode(Writer&, const Flow&);
template void encode(Writer&, const Transfer&);
template void encode(Writer&, const Disposition&);
template void encode(Writer&, const Detach&);
template void encode(Writer&, const End&);
template void encode(Writer&, const Close&);
template void encode(Writer&, const SaslMechanisms&);
template void encode(Writer&, const SaslInit&);
template void encode(Writer&, const SaslChallenge&);
template void encode(Writer&, const SaslResponse&);
template void encode(Writer&, const SaslOutcome&);
template void encode(Writer&, const Declare&);
template void encode(Writer&, const Discharge&);
template void encode(Writer&, const Header&);
template void encode(Writer&, const Properties&);

}  // namespace warren::amqp10
