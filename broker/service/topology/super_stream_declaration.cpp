#include "broker/service/topology/super_stream_declaration.h"

#include <cstdint>
#include <utility>

#include "broker/catalog/super_streams/super_streams.h"
#include "broker/service/topology/arguments.h"

namespace warren::service {

namespace {

std::string encoded_argument(std::string_view name, auto value) {
  amqp::FieldTable table;
  table.add(std::string(name), value);
  return arguments_octets(table);
}

}  // namespace

catalog::DeclareSuperStream super_stream_declaration(std::string vhost, std::string name,
                                                     std::span<const std::string> partitions,
                                                     std::span<const std::string> binding_keys) {
  catalog::DeclareSuperStream command{std::move(vhost), std::move(name),
                                      encoded_argument(catalog::super_stream_argument, true)};
  for (std::size_t order = 0; order < partitions.size(); ++order)
    command.partitions.push_back(
        {partitions[order], binding_keys[order],
         encoded_argument(catalog::partition_order_argument, static_cast<std::int64_t>(order))});
  return command;
}

}  // namespace warren::service
