// The wire layouts of the types in performatives.h. Only their decoder and encoder include this.
// Pure: any thread.
#pragma once

#include "broker/amqp10_codec/performatives.h"

namespace warren::amqp10::layouts {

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

}  // namespace warren::amqp10::layouts
