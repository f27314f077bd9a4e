// Catalog: vhosts, users, permissions and limits.
#include <algorithm>

#include "broker/catalog/catalog.h"
#include "broker/catalog/controls/publish_limits.h"
#include "broker/catalog/controls/storage_limit.h"
#include "broker/catalog/jms/client_id_editor.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/level_features.h"
#include "broker/catalog/limit_names.h"
#include "broker/catalog/names.h"
#include "broker/catalog/retained_store.h"

namespace warren::catalog {

namespace {

bool is_rate_limit(std::string_view name) {
  return name == publish_rate_limit || name == publish_byte_rate_limit;
}

std::string limits_text(LimitOf of, Level level) {
  if (of == LimitOf::user)
    return level >= level_6 ? "user has max-connections, max-channels, max-publish-rate and "
                              "max-publish-byte-rate"
                            : "user has max-connections and max-channels";
  if (level >= level_6)
    return "vhost has max-connections, max-queues, max-retained-messages, max-stored-bytes, "
           "max-publish-rate and max-publish-byte-rate";
  if (level >= storage_limits_level)
    return "vhost has max-connections, max-queues, max-retained-messages and max-stored-bytes";
  return level >= retained_level ? "vhost has max-connections, max-queues and max-retained-messages"
                                 : "vhost has max-connections and max-queues";
}

// A command that keeps the password, such as a change of tags, also keeps the old one.
std::optional<OldPassword> old_password_after(const PutUser& command, const UserInfo* known) {
  if (known == nullptr || known->password_hash.empty() || command.password_hash.empty())
    return std::nullopt;
  if (known->password_hash == command.password_hash &&
      known->hashing_algorithm == command.hashing_algorithm) {
    std::optional<OldPassword> old = known->old_password;
    if (old) old->until_ms = command.keep_old_until_ms.value_or(old->until_ms);
    return old;
  }
  if (!command.keep_old_until_ms) return std::nullopt;
  return OldPassword{known->password_hash, known->hashing_algorithm, known->scram_keys,
                     *command.keep_old_until_ms};
}

// Its leader then compares the store's settings with the catalog.
void report_retained_store(const Tables& tables, const std::string& vhost, Effects& effects) {
  if (const QueueInfo* store = tables.retained_stores.find(vhost))
    effects.arguments_changed.push_back(store->id);
}

}  // namespace

// Snapshot::for_each_limit_of() lists the same names.
bool is_limit(LimitOf of, std::string_view name, Level level) {
  if (is_rate_limit(name)) return level >= level_6;
  if (name == retained_limit) return of == LimitOf::vhost && level >= retained_level;
  if (name == storage_limit_name) return of == LimitOf::vhost && level >= storage_limits_level;
  return name == "max-connections" ||
         name == (of == LimitOf::vhost ? "max-queues" : "max-channels");
}

void Catalog::create_vhost(const std::string& name, const std::string& description) {
  tables_.vhosts.put(VhostInfo{name, description, false, {}, tables_.index});
  const struct {
    const char* name;
    const char* type;
    bool internal;
  } predeclared[] = {{"", "direct", false},           {"amq.direct", "direct", false},
                     {"amq.fanout", "fanout", false}, {"amq.headers", "headers", false},
                     {"amq.match", "headers", false}, {"amq.rabbitmq.trace", "topic", true},
                     {"amq.topic", "topic", false}};
  for (const auto& exchange : predeclared) {
    ExchangeInfo info;
    info.vhost = name;
    info.name = exchange.name;
    info.type = exchange.type;
    info.durable = true;
    info.internal = exchange.internal;
    put_exchange(std::move(info));
  }
}

Result<void> Catalog::run(const PutVhost& command, Applied& applied) {
  if (command.name.empty())
    return fail(ReplyCode::precondition_failed, "a vhost name must not be empty");
  applied.outcome.created = tables_.vhosts.find(command.name) == nullptr;
  if (applied.outcome.created) create_vhost(command.name, command.description);
  VhostInfo vhost = *tables_.vhosts.find(command.name);
  vhost.description = command.description;
  tables_.traced_vhosts -= vhost.tracing ? 1 : 0;
  vhost.tracing = command.tracing.value_or(vhost.tracing);
  tables_.traced_vhosts += vhost.tracing ? 1 : 0;
  tables_.vhosts.put(std::move(vhost));
  return {};
}

Result<void> Catalog::run(const DeleteVhost& command, Applied& applied) {
  const VhostInfo* vhost = tables_.vhosts.find(command.name);
  if (vhost == nullptr) return std::unexpected(not_found_vhost(command.name));
  if (vhost->metadata.protected_from_deletion)
    return fail(ReplyCode::precondition_failed, "Refusing to delete virtual host '" + command.name +
                                                    "' because it is protected from deletion");
  tables_.traced_vhosts -= vhost->tracing ? 1 : 0;
  std::set<QueueId> queues;
  tables_.queues.of(command.name).for_each([&](const QueueInfo& one) { queues.insert(one.id); });
  for (QueueId id : queues) {
    auto queue = tables_.queues_by_id.find_shared(id);
    // The queue of a shared subscription may have been deleted with its last member.
    if (queue) remove_queue(*queue, applied.effects);
  }
  remove_retained_store(command.name, applied.effects);
  Doomed exchanges;
  tables_.exchanges.of(command.name).for_each([&](const ExchangeRecord& record) {
    exchanges.emplace_back(record.info->vhost, record.info->name);
  });
  remove_exchanges(std::move(exchanges), applied.effects);
  tables_.permissions.erase_all(tables_.permissions.of(command.name, ""));
  tables_.topic_permissions.erase_all(tables_.topic_permissions.of(command.name, ""));
  erase_limits(LimitOf::vhost, command.name);
  if (PolicyBook book = *tables_.policies; book.erase_vhost(command.name))
    change_policies(std::move(book));
  tables_.parameters.erase_vhost(command.name);
  ClientIdEditor(tables_).erase_vhost(command.name);
  tables_.vhosts.erase(command.name);
  return {};
}

Result<void> Catalog::run(const PutUser& command, Applied& applied) {
  if (command.name.empty())
    return fail(ReplyCode::precondition_failed, "a user name must not be empty");
  if (!command.scram_keys.empty() && tables_.level < scram_level)
    return fail(ReplyCode::internal_error, "SCRAM keys need feature level 5");
  if (command.keep_old_until_ms && tables_.level < level_6)
    return fail(ReplyCode::internal_error, "keeping an old password needs feature level 6");
  const UserInfo* known = tables_.users.find(command.name);
  const bool keeps_keys = known != nullptr && command.scram_keys.empty() &&
                          known->password_hash == command.password_hash &&
                          known->hashing_algorithm == command.hashing_algorithm;
  applied.outcome.created = known == nullptr;
  tables_.users.put(UserInfo{command.name, command.password_hash, command.hashing_algorithm,
                             command.tags, known != nullptr ? known->id : tables_.index,
                             keeps_keys ? known->scram_keys : command.scram_keys,
                             old_password_after(command, known)});
  return {};
}

Result<void> Catalog::run(const DeleteUser& command, Applied&) {
  if (!tables_.users.erase(command.name)) return std::unexpected(not_found_user(command.name));
  tables_.permissions.erase_all(tables_.permissions.of("", command.name));
  tables_.topic_permissions.erase_all(tables_.topic_permissions.of("", command.name));
  erase_limits(LimitOf::user, command.name);
  return {};
}

Result<void> Catalog::check_account(const std::string& vhost, const std::string& user) const {
  if (tables_.vhosts.find(vhost) == nullptr) return std::unexpected(not_found_vhost(vhost));
  if (tables_.users.find(user) == nullptr) return std::unexpected(not_found_user(user));
  return {};
}

Result<void> Catalog::run(const PutPermission& command, Applied& applied) {
  if (auto known = check_account(command.vhost, command.user); !known) return known;
  const PermissionInfo* present = tables_.permissions.find({command.vhost, command.user});
  if (!command.expected.empty()) {
    const PermissionInfo found = present != nullptr ? *present : PermissionInfo();
    if (command.expected != std::vector{found.configure, found.write, found.read})
      return fail(ReplyCode::precondition_failed, "the permission has been changed meanwhile");
  }
  if (command.deletes()) return run(DeletePermission{command.vhost, command.user}, applied);
  applied.outcome.created = present == nullptr;
  tables_.permissions.put(
      PermissionInfo{command.user, command.vhost, command.configure, command.write, command.read});
  return {};
}

Result<void> Catalog::run(const DeletePermission& command, Applied&) {
  tables_.permissions.erase({command.vhost, command.user});
  return {};
}

// The exchange need not exist yet, as in RabbitMQ.
Result<void> Catalog::run(const PutTopicPermission& command, Applied& applied) {
  if (auto known = check_account(command.vhost, command.user); !known) return known;
  applied.outcome.created =
      tables_.topic_permissions.find({command.vhost, command.user, command.exchange}) == nullptr;
  tables_.topic_permissions.put(TopicPermissionInfo{command.user, command.vhost, command.exchange,
                                                    command.write, command.read});
  return {};
}

Result<void> Catalog::run(const DeleteTopicPermission& command, Applied&) {
  if (command.exchange)
    tables_.topic_permissions.erase({command.vhost, command.user, *command.exchange});
  else if (!command.vhost.empty() && !command.user.empty())
    tables_.topic_permissions.erase_all(tables_.topic_permissions.of(command.vhost, command.user));
  return {};
}

Result<void> Catalog::run(const PutLimit& command, Applied& applied) {
  const bool of_vhost = command.of == LimitOf::vhost;
  if (of_vhost && tables_.vhosts.find(command.owner) == nullptr)
    return std::unexpected(not_found_vhost(command.owner));
  if (!of_vhost && tables_.users.find(command.owner) == nullptr)
    return std::unexpected(not_found_user(command.owner));
  if (!is_limit(command.of, command.limit, tables_.level))
    return fail(ReplyCode::precondition_failed, "there is no limit '" + command.limit + "': a " +
                                                    limits_text(command.of, tables_.level));
  if (is_rate_limit(command.limit) && command.value == 0)
    return fail(ReplyCode::precondition_failed,
                command.limit + " must be at least 1, or -1 for no limit");
  applied.outcome.created =
      tables_.limits.find({command.of, command.owner, command.limit}) == nullptr;
  tables_.limits.put(LimitInfo{command.of, command.owner, command.limit, command.value});
  if (!of_vhost) return {};
  apply_retained_limit(command.owner);
  report_retained_store(tables_, command.owner, applied.effects);
  return {};
}

Result<void> Catalog::run(const DeleteLimit& command, Applied& applied) {
  tables_.limits.erase({command.of, command.owner, command.limit});
  if (command.of != LimitOf::vhost) return {};
  apply_retained_limit(command.owner);
  report_retained_store(tables_, command.owner, applied.effects);
  return {};
}

void Catalog::erase_limits(LimitOf of, const std::string& owner) {
  snapshot()->for_each_limit_of(
      of, owner, [&](const LimitInfo& item) { tables_.limits.erase({of, owner, item.limit}); });
}

}  // namespace warren::catalog
