#include "broker/protocols/amqp10/management/reply.h"

#include <fmt/format.h>

#include <vector>

#include "broker/amqp10_codec/field_conversion.h"
#include "broker/amqp10_codec/percent_encoding.h"
#include "broker/amqp_codec/table.h"
#include "broker/base/utf8.h"
#include "broker/catalog/arguments.h"
#include "broker/catalog/listed_type.h"
#include "broker/routing/stable_hash.h"

namespace warren::amqp10::management {

namespace {

// Error texts may quote the request.
constexpr std::size_t error_bytes_limit = 2048;

void write_arguments(Writer& writer, std::string_view fields) {
  writer.string("arguments");
  write_field_table(writer, amqp::decode_table_fields(fields).value_or(amqp::FieldTable()));
}

std::vector<std::string_view> replica_names(const catalog::Snapshot& catalog, GroupId group) {
  std::vector<std::string_view> names;
  const auto add = [&](NodeId id) {
    if (const catalog::NodeInfo* node = catalog.node(id)) names.emplace_back(node->name);
  };
  if (is_local(group))
    add(node_of_local(group));
  else if (const catalog::GroupInfo* info = catalog.group(group))
    for (const catalog::MemberAssignment& member : info->desired)
      add(member.node);
  return names;
}

// 0-9-1 has one code for these cases, so only the text tells them apart.
Status precondition_status(Operation operation, std::string_view text) {
  if (operation == Operation::declare_queue)
    return text.starts_with("cannot declare queue") && text.ends_with("is reached")
               ? Status::forbidden
               : Status::conflict;
  return text.starts_with("inequivalent") ? Status::conflict : Status::bad_request;
}

Status status_of(Operation operation, const Error& error) {
  switch (error.code) {
    case ReplyCode::access_refused:
      return Status::forbidden;
    case ReplyCode::not_found:
      return operation == Operation::bind ? Status::bad_request : Status::not_found;
    case ReplyCode::precondition_failed:
      return precondition_status(operation, error.text);
    case ReplyCode::connection_forced:
    case ReplyCode::resource_error:
    case ReplyCode::internal_error:
      return Status::unavailable;
    default:
      return Status::bad_request;
  }
}

}  // namespace

std::string encode_reply(const Reply& reply, Value message_id) {
  const std::string status = std::to_string(static_cast<unsigned>(reply.status));
  Properties properties;
  properties.subject = status;
  properties.correlation_id = message_id;
  std::string message;
  Writer writer(message);
  encode(writer, properties);
  const auto map = writer.descriptor(Descriptor::application_properties).begin_map();
  writer.string("http:response").string("1.1").end(map);
  writer.descriptor(Descriptor::amqp_value).value(Value::of(reply.body));
  return message;
}

Reply queue_reply(const catalog::Snapshot& catalog, const catalog::QueueInfo& queue,
                  const service::DeclaredQueue& declared, NodeId leader) {
  Reply reply{declared.created ? Status::created : Status::ok, {}};
  Writer writer(reply.body);
  const auto map = writer.begin_map();
  writer.string("name").string(queue.name);
  writer.string("vhost").string(queue.vhost);
  writer.string("type").string(
      catalog::listed_type(catalog::queue_type_of(queue.arguments), !is_local(queue.group)));
  writer.string("durable").boolean(queue.durable);
  writer.string("exclusive").boolean(queue.exclusive);
  writer.string("auto_delete").boolean(queue.auto_delete);
  write_arguments(writer, queue.arguments_octets);
  writer.string("message_count").u64(declared.ready);
  writer.string("consumer_count").u32(static_cast<std::uint32_t>(declared.consumers));
  const std::vector<std::string_view> replicas = replica_names(catalog, queue.group);
  writer.string("replicas").string_array(replicas);
  if (const catalog::NodeInfo* node = catalog.node(leader))
    writer.string("leader").string(node->name);
  else if (!replicas.empty())
    writer.string("leader").string(replicas.front());
  writer.end(map);
  return reply;
}

Reply message_count_reply(std::uint64_t count) {
  Reply reply{Status::ok, {}};
  Writer writer(reply.body);
  const auto map = writer.begin_map();
  writer.string("message_count").u64(count).end(map);
  return reply;
}

Reply bindings_reply(std::span<const catalog::BindingInfo* const> bindings) {
  Reply reply{Status::ok, {}};
  Writer writer(reply.body);
  const auto list = writer.begin_list();
  for (const catalog::BindingInfo* binding : bindings) {
    const bool to_queue = binding->kind == catalog::DestinationKind::queue;
    const auto map = writer.begin_map();
    writer.string("source").string(binding->source);
    writer.string(to_queue ? "destination_queue" : "destination_exchange")
        .string(binding->destination);
    writer.string("binding_key").string(binding->routing_key);
    write_arguments(writer, binding->arguments.encoded());
    const std::string location =
        fmt::format("/bindings/src={};dst{}={};key={};args={}", percent_encode(binding->source),
                    to_queue ? 'q' : 'e', percent_encode(binding->destination),
                    percent_encode(binding->routing_key), arguments_hash(*binding));
    writer.string("location").string(location).end(map);
  }
  writer.end(list);
  return reply;
}

Reply error_reply(Operation operation, const Error& error) {
  Reply reply{status_of(operation, error), {}};
  Writer(reply.body).string(as_utf8(error.text.substr(0, error_bytes_limit)));
  return reply;
}

std::string arguments_hash(const catalog::BindingInfo& binding) {
  if (binding.arguments.identity().empty()) return {};
  return fmt::format("{:016x}", routing::stable_hash(binding.arguments.identity()));
}

}  // namespace warren::amqp10::management
