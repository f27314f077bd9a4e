#include "broker/amqp10_codec/descriptor.h"

namespace warren::amqp10 {

namespace {

struct DescriptorName {
  Descriptor descriptor;
  std::string_view symbol;
};

constexpr DescriptorName descriptor_names[] = {
    {Descriptor::open, "amqp:open:list"},
    {Descriptor::begin, "amqp:begin:list"},
    {Descriptor::attach, "amqp:attach:list"},
    {Descriptor::flow, "amqp:flow:list"},
    {Descriptor::transfer, "amqp:transfer:list"},
    {Descriptor::disposition, "amqp:disposition:list"},
    {Descriptor::detach, "amqp:detach:list"},
    {Descriptor::end, "amqp:end:list"},
    {Descriptor::close, "amqp:close:list"},
    {Descriptor::error, "amqp:error:list"},
    {Descriptor::received, "amqp:received:list"},
    {Descriptor::accepted, "amqp:accepted:list"},
    {Descriptor::rejected, "amqp:rejected:list"},
    {Descriptor::released, "amqp:released:list"},
    {Descriptor::modified, "amqp:modified:list"},
    {Descriptor::source, "amqp:source:list"},
    {Descriptor::target, "amqp:target:list"},
    {Descriptor::delete_on_close, "amqp:delete-on-close:list"},
    {Descriptor::coordinator, "amqp:coordinator:list"},
    {Descriptor::declare, "amqp:declare:list"},
    {Descriptor::discharge, "amqp:discharge:list"},
    {Descriptor::declared, "amqp:declared:list"},
    {Descriptor::transactional_state, "amqp:transactional-state:list"},
    {Descriptor::sasl_mechanisms, "amqp:sasl-mechanisms:list"},
    {Descriptor::sasl_init, "amqp:sasl-init:list"},
    {Descriptor::sasl_challenge, "amqp:sasl-challenge:list"},
    {Descriptor::sasl_response, "amqp:sasl-response:list"},
    {Descriptor::sasl_outcome, "amqp:sasl-outcome:list"},
    {Descriptor::header, "amqp:header:list"},
    {Descriptor::delivery_annotations, "amqp:delivery-annotations:map"},
    {Descriptor::message_annotations, "amqp:message-annotations:map"},
    {Descriptor::properties, "amqp:properties:list"},
    {Descriptor::application_properties, "amqp:application-properties:map"},
    {Descriptor::data, "amqp:data:binary"},
    {Descriptor::amqp_sequence, "amqp:amqp-sequence:list"},
    {Descriptor::amqp_value, "amqp:amqp-value:*"},
    {Descriptor::footer, "amqp:footer:map"},
    {Descriptor::sql_filter, "amqp:sql-filter"},
    {Descriptor::properties_filter, "amqp:properties-filter"},
    {Descriptor::application_properties_filter, "amqp:application-properties-filter"},
    {Descriptor::no_local_filter, "apache.org:no-local-filter:list"},
    {Descriptor::selector_filter, "apache.org:selector-filter:string"},
};

}  // namespace

Descriptor descriptor_named(std::string_view symbol) {
  for (const DescriptorName& name : descriptor_names)
    if (name.symbol == symbol) return name.descriptor;
  return Descriptor::unknown;
}

std::string_view symbol_of(Descriptor descriptor) {
  for (const DescriptorName& name : descriptor_names)
    if (name.descriptor == descriptor) return name.symbol;
  return "unknown";
}

}  // namespace warren::amqp10
