#include "broker/catalog/commands/metadata_editor.h"

#include <fmt/format.h>

#include "broker/catalog/names.h"
#include "broker/catalog/shovel_records.h"
#include "broker/catalog/topics/epoch_editor.h"

namespace warren::catalog {

Result<void> MetadataEditor::run(const DescribeVhost& command) {
  if (command.name.empty())
    return fail(ReplyCode::precondition_failed, "a vhost name must not be empty");
  const std::string type = command.default_queue_type.value_or("");
  if (!type.empty() && type != "classic" && type != "quorum" && type != "stream")
    return fail(
        ReplyCode::precondition_failed,
        fmt::format("default_queue_type must be classic, quorum or stream, not '{}'", type));
  outcome_.created = tables_.vhosts.find(command.name) == nullptr;
  if (outcome_.created) make_vhost_(command.name);
  VhostInfo vhost = *tables_.vhosts.find(command.name);
  VhostMetadata& metadata = vhost.metadata;
  vhost.description = command.description.value_or(vhost.description);
  metadata.tags = command.tags.value_or(metadata.tags);
  metadata.default_queue_type = command.default_queue_type.value_or(metadata.default_queue_type);
  metadata.protected_from_deletion =
      command.protected_from_deletion.value_or(metadata.protected_from_deletion);
  tables_.vhosts.put(std::move(vhost));
  return {};
}

Result<void> MetadataEditor::run(const PutParameter& command) {
  if (command.name.empty() || command.value.empty())
    return fail(ReplyCode::precondition_failed, "a parameter needs a name and a value");
  const bool of_vhost = !command.component.empty() && command.component != internal_component;
  if (of_vhost && tables_.vhosts.find(command.vhost) == nullptr)
    return std::unexpected(not_found_vhost(command.vhost));
  if (!of_vhost && !command.vhost.empty())
    return fail(ReplyCode::precondition_failed, "a parameter of a vhost needs a component");
  const ParameterInfo* known =
      tables_.parameters.find({command.vhost, command.component, command.name});
  if (command.if_value && *command.if_value != (known != nullptr ? known->value : ""))
    return fail(
        ReplyCode::resource_locked,
        fmt::format("parameter '{}' was changed by another request: try again", command.name));
  outcome_.created = known == nullptr;
  tables_.parameters.put({command.vhost, command.component, command.name, command.value});
  if (command.component == internal_component)
    EpochEditor(tables_).on_internal_parameter_set(command.name, command.value);
  return {};
}

Result<void> MetadataEditor::run(const DeleteParameter& command) {
  if (command.component == internal_component && tables_.level >= guarded_shovel_records_level &&
      is_record_of_existing_shovel(tables_.parameters, command.name))
    return fail(ReplyCode::resource_locked,
                fmt::format("parameter '{}' belongs to a shovel that exists", command.name));
  if (!tables_.parameters.erase({command.vhost, command.component, command.name}))
    return fail(ReplyCode::not_found, fmt::format("no parameter '{}'", command.name));
  if (command.component == internal_component)
    EpochEditor(tables_).on_internal_parameter_deleted(command.name);
  return {};
}

Result<void> MetadataEditor::run(const NameCluster& command) {
  if (command.name.empty())
    return fail(ReplyCode::precondition_failed, "the cluster name must not be empty");
  tables_.cluster_name = command.name;
  return {};
}

}  // namespace warren::catalog
