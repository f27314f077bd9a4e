#include "broker/protocols/http/definitions/import_steps.h"
#include "broker/protocols/http/admin/password_rotation.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "broker/auth/password.h"
#include "broker/catalog/level_6.h"
#include "broker/catalog/policy/federation_settings.h"
#include "broker/catalog/super_streams/super_streams.h"
#include "broker/federation/links.h"
#include "broker/json/deduplication_mark.h"
#include "broker/json/fields.h"
#include "broker/json/legacy_names.h"
#include "broker/protocols/http/admin/global_parameters.h"
#include "broker/protocols/http/admin/limits.h"
#include "broker/protocols/http/admin/link_inheritance.h"
#include "broker/protocols/http/admin/parameters.h"
#include "broker/protocols/http/admin/permissions.h"
#include "broker/protocols/http/admin/policies.h"
#include "broker/protocols/http/admin/shovel_loop.h"
#include "broker/protocols/http/admin/topic_permissions.h"
#include "broker/protocols/http/admin/users.h"
#include "broker/protocols/http/admin/vhosts.h"
#include "broker/protocols/http/controls/queue_pause.h"
#include "broker/protocols/http/definitions/definition_json.h"
#include "broker/protocols/http/definitions/link_guard.h"
#include "broker/protocols/http/definitions/saved_topics.h"
#include "broker/protocols/http/messaging/bindings.h"
#include "broker/protocols/http/messaging/exchanges.h"
#include "broker/protocols/http/messaging/queues.h"
#include "broker/protocols/http/warning.h"
#include "broker/shovel/definition.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using Parts = std::map<std::string, std::string>;

constexpr const char* max_queues = "max-queues";
constexpr std::string_view server_named = "amq.gen-";
constexpr std::size_t md5_hash_size = 28, sha512_hash_size = 92;  // with the salt, in base64

// Mirroring is unnecessary because every durable queue is replicated.
bool is_mirroring_key(std::string_view setting) {
  return setting.starts_with("ha-") || setting == "queue-master-locator";
}

// RabbitMQ applies a policy with such a key to no quorum queue or stream.
bool needs_classic_queue(std::string_view setting) {
  return is_mirroring_key(setting) && setting != "ha-sync-batch-size";
}

// Tools that serialize their own structs write null for unset fields.
json::object without_nulls(const json::object& entry) {
  json::object kept;
  for (const auto& [name, value] : entry)
    if (!value.is_null()) kept[name] = value;
  return kept;
}

class Entry {
 public:
  Entry(const ImportInput& input, const json::object& entry)
      : catalog_(input.catalog),
        requester_(input.requester),
        file_(input.file),
        new_vhosts_(input.new_vhosts),
        members_(without_nulls(entry)) {
    if (const json::value* real = entry.if_contains(real_arguments)) members_["arguments"] = *real;
    shorten_vhost("vhost");
    // A global parameter can have the value null.
    if (const json::value* value = entry.if_contains("value");
        value && !entry.contains("component"))
      members_["value"] = *value;
  }

  ImportSteps take() {
    out_.members = std::move(members_);
    return std::move(out_);
  }

  void user() {
    if (!is_named("user")) return;
    members_.emplace("administrator", false);  // a user without "tags" gets none
    // RabbitMQ before 3.6 names no algorithm and had only MD5; later versions fall back on a
    // setting. Infer the algorithm from the hash's length.
    const std::size_t size = text("hashing_algorithm").empty() ? text("password_hash").size() : 0;
    if (size == md5_hash_size) members_["hashing_algorithm"] = auth::md5_algorithm;
    if (size == sha512_hash_size) members_["hashing_algorithm"] = auth::sha512_algorithm;
    keep_password_hash();
    add(put_user);
  }

  // A number or an array in place of a string would be read as an empty string, so refuse it.
  void check_texts() {
    for (const char* name :
         {"password", "password_hash", "routing_key", "configure", "write", "read"})
      if (const json::value* value = members_.if_contains(name); value && !value->is_string()) {
        out_.fault = fmt::format("its \"{}\" must be a string in quotes", name);
        out_.steps.clear();
      }
  }

  void vhost() {
    if (shorten_vhost("name")) out_.warning = "its name was not UTF-8, and is shortened";
    if (!is_named("vhost")) return;
    // The file is authoritative: fields that it omits are reset.
    json::value& metadata = members_["metadata"];
    if (!metadata.is_object()) metadata = json::object();
    for (const char* name : {"tags", "default_queue_type"})
      metadata.get_object().emplace(name, "");
    add(put_vhost);
  }

  // As with a user's entry, the limits that it omits are kept.
  void vhost_limits() {
    const json::value limits = own_limits();
    if (limits.is_null() || limits == json::array()) return;
    out_.what = "limits";
    const json::value* parameter = limits_parameter_in(file_, requester_, out_.vhost);
    if (!limits.is_object()) {
      out_.fault = R"(they must be an object, such as {"max-queues": 100})";
    } else if (parameter == nullptr) {
      for (const auto& [name, value] : limits.get_object()) {
        members_["value"] = value;
        add(put_vhost_limit, {{"limit", std::string(name)}});
      }
    } else if (std::ranges::any_of(limits.get_object(), [&](const auto& limit) {
                 return json_util::member(*parameter, limit.key()) != limit.value();
               })) {
      out_.warning = "ignored: the file's parameter vhost-limits replaces them";
    }
  }

  void permission() { grant("permission of", put_permission); }
  void topic_permission() { grant("topic permission of", put_topic_permission); }

  void global_parameter() {
    if (!is_named("global parameter")) return;
    const bool is_name = text("name") == cluster_name_parameter;
    if (is_name && text("value") == catalog_.cluster_name()) return;
    if (is_name && text("value").size() > max_cluster_name_bytes)
      out_.warning = fmt::format("ignored: it is longer than {} bytes", max_cluster_name_bytes);
    else if (is_name && (rename_loses_backlog(catalog_) ||
                         (pauses_links(requester_) && runs_exchange_links())))
      out_.warning =
          "ignored: other federated sites know this cluster by its name. To rename it anyway, run "
          "'warrenctl set_cluster_name'";
    else
      add(put_global_parameter);
  }

  void parameter() {
    if (!is_named("parameter") || !has_vhost()) return;
    const std::string component = text("component");
    if (component == operator_policy_component) {
      json::object* policy = members_["value"].if_object();
      if (policy != nullptr && !drop_unsupported_keys(*policy, true)) return;
    }
    if (component == federation::upstream_component && !prepare_upstream()) return;
    if (component == shovel::component &&
        !prepare_shovel(catalog_, requester_, out_.vhost, members_))
      return;
    // Earlier releases accepted such a shovel, so their exports and backups may have one.
    if (component == shovel::component &&
        loops_for_ever(catalog_, json_util::member(members_, "value"))) {
      members_["value"].get_object()[shovel::paused_key] = true;
      out_.warning = fmt::format("it is paused: {}", shovel_loop_reason);
    }
    add(put_parameter, {{"component", component}});
  }

  // These two raise the vhost's current or default queue limit first, so that it does not refuse
  // queues that the file's limit allows.
  void raise_own_queue_limit() {
    const json::value limits = own_limits();
    if (const json::value& given = json_util::member(limits, max_queues);
        given.is_int64() && limits_parameter_in(file_, requester_, out_.vhost) == nullptr)
      raise_queue_limit_to(given.get_int64());
  }

  void raise_queue_limit() {
    const json::value* limits = members_.if_contains("value");
    if (text("component") != limits_component || !limits) return;
    const bool has_none = *limits == json::array();  // Erlang encodes an empty object as []
    if (!has_none && !limits->is_object()) return;
    const json::value* given = has_none ? nullptr : limits->get_object().if_contains(max_queues);
    if (given != nullptr && !given->is_int64()) return;  // the parameter will be refused
    out_.vhost = requester_.part.contains("vhost") ? requester_.at("vhost") : text("vhost");
    raise_queue_limit_to(given != nullptr ? std::optional(given->get_int64()) : std::nullopt);
  }

  void policy() {
    if (!is_named("policy") || !has_vhost()) return;
    if (drop_unsupported_keys(members_, false)) add(put_user_policy);
  }

  void exchange() {
    const json::value* name = members_.if_contains("name");
    if (name != nullptr && *name == "") return;
    if (!is_named("exchange") || !has_vhost() || catalog_.exchange(out_.vhost, text("name")))
      return;
    if (!argument(catalog::super_stream_argument).is_null()) {
      make_declarable("exchanges");
      if (catalog_.exchange(out_.vhost, text("name"))) return;
    }
    if (!members_.contains("type"))
      out_.warning = "it has no type, and is imported as a direct exchange";
    declare(put_exchange);
  }

  void queue() {
    if (!is_named("queue") || !has_vhost()) return;
    if (argument("x-queue-type") == "stream" && !catalog_.queue(out_.vhost, text("name")))
      make_declarable("queues");
    const catalog::QueueInfo* existing = catalog_.queue(out_.vhost, text("name"));
    if (catalog_.allows(catalog::level_6))
      json_util::keep_cache_size(members_, json_util::text_at(file_, "product_name") == "Warren");
    // Release 0.5.0 accepted such queues, so its exports and backups may have them.
    if (const json::value* durable = members_.if_contains("durable");
        existing == nullptr && argument("x-queue-type") == "quorum" && durable != nullptr &&
        *durable == false) {
      members_["durable"] = true;
      out_.warning = "it is a quorum queue, and is imported as durable";
    }
    if (existing == nullptr) declare(put_imported_queue);
    if (existing != nullptr && existing->pause) return;
    // The queue exists already if a restore was interrupted between these two steps.
    if (!members_.contains(saved_pause_member) || (existing == nullptr && out_.steps.empty()))
      return;
    add(restore_pause);
  }

  void topic() {
    if (!is_named("topic") || !has_vhost()) return;
    make_declarable(saved_topics_section);
    add(import_topic);
    // The step of an existing topic may be skipped, so it is checked here.
    if (const auto valid = saved_topic(out_.steps.back().request); !valid) {
      out_.fault = valid.error().text;
      out_.steps.clear();
    }
  }

  void binding() {
    if (!argument(catalog::partition_order_argument).is_null() && has_vhost()) {
      const std::string partition = text("destination");
      make_declarable("bindings");
      // A partition that exists under its invalid name was not renamed, and has its binding.
      if (partition != text("destination") && catalog_.queue(out_.vhost, partition)) return;
    }
    const std::string source = text("source"), to = text("destination");
    const std::string kind = text("destination_type");
    out_.what = fmt::format("binding from '{}' to '{}'", source, to);
    if (!members_.contains("source") || to.empty())
      out_.fault = "a binding needs a source and a destination";
    else if (!kind.empty() && kind != "queue" && kind != "exchange")
      out_.fault = "destination_type must be queue or exchange";
    else if (has_vhost() && !source.empty() && !to.starts_with(server_named) &&
             !lacks_link_exchange(source, to)) {
      read_voids(source);
      check_hash_id(to);
      add_as_node(post_binding,
                  {{"from", source}, {"kind", kind == "exchange" ? "e" : "q"}, {"to", to}});
    }
  }

 private:
  std::string text(std::string_view name) const { return json_util::text_at(members_, name); }

  const json::value& argument(std::string_view name) const {
    return json_util::member(json_util::member(members_, "arguments"), name);
  }

  // A new hash of the same password has another salt, and would end the user's web sessions.
  void keep_password_hash() {
    const catalog::UserInfo* known = catalog_.user(text("name"));
    if (known == nullptr || known->scram_keys.empty() || text("password").empty() ||
        members_.contains("password_hash") ||
        !auth::verify_password(text("password"), known->password_hash, known->hashing_algorithm))
      return;
    members_.erase("password");
    members_.erase(keep_old_member);
    members_.erase(scram_keys_member);
    members_["password_hash"] = known->password_hash;
    members_["hashing_algorithm"] = known->hashing_algorithm;
  }

  // The limits in a vhost's entry. Null if that entry was refused.
  json::value own_limits() {
    shorten_vhost("name");
    out_.vhost = text("name");
    return is_known_vhost() ? json_util::member(members_, "limits") : nullptr;
  }

  // Without a value, the limit is deleted.
  void raise_queue_limit_to(std::optional<std::int64_t> most) {
    const auto now = catalog_.limit(catalog::LimitOf::vhost, out_.vhost, max_queues);
    if (!now || (most >= 0 && std::cmp_less_equal(*most, *now))) return;
    out_.what = fmt::format("limit '{}'", max_queues);
    members_["value"] = most.value_or(-1);
    add(most ? put_vhost_limit : delete_vhost_limit, {{"limit", max_queues}});
  }

  bool is_known_vhost() const {
    return catalog_.vhost_exists(out_.vhost) ||
           (new_vhosts_ != nullptr && new_vhosts_->contains(out_.vhost));
  }

  // Only for the parts of super streams. No other invalid name can come from an export.
  void make_declarable(std::string_view section) {
    out_.warning = json_util::make_declarable(section, members_);
  }

  // Returns true if the name was too long because an export has replaced some of its bytes.
  bool shorten_vhost(std::string_view member) {
    const std::string name = text(member);
    if (name.size() <= UINT8_MAX || !name.contains("\uFFFD")) return false;
    members_[member] = json_util::declarable_vhost(name);
    return true;
  }

  static bool is_unsupported_key(std::string_view setting) {
    return is_mirroring_key(setting) ||
           (setting.starts_with("federation-") && !catalog::is_federation_setting(setting));
  }

  bool runs_exchange_links() const {
    return std::ranges::any_of(federation::links_of(catalog_), [](const auto& link) {
      return link.second.kind == federation::LinkKind::exchange && !link.second.upstream.paused;
    });
  }

  // Pauses a new or changed upstream. Returns false for one that is stored already, whose links
  // stay as they are.
  bool prepare_upstream() {
    json::value* value = members_.if_contains("value");
    if (value == nullptr || !value->is_object()) return true;
    if (!pauses_links(requester_)) return true;
    const auto* parameter =
        catalog_.parameters().find({out_.vhost, federation::upstream_component, text("name")});
    const json::value stored = parameter != nullptr ? json_util::parsed(parameter->value) : nullptr;
    const bool gains_access = federation::needs_administrator(*value) &&
                              !json_util::flag_at(stored, federation::local_access_key);
    if (federation::portable(stored) == federation::portable(*value) && !gains_access &&
        !json_util::flag_at(*value, federation::paused_key))
      return false;
    value->get_object()[federation::paused_key] = true;
    return true;
  }

  // Some versions of RabbitMQ export the bindings of a link's internal exchange, but not the
  // exchange. The link declares both again when it connects.
  bool lacks_link_exchange(const std::string& source, const std::string& destination) {
    const auto is_missing = [this](const std::string& name) {
      return name.starts_with("federation: ") && catalog_.exchange(out_.vhost, name) == nullptr;
    };
    if (!is_missing(source) && !(text("destination_type") == "exchange" && is_missing(destination)))
      return false;
    out_.warning = "ignored: it belongs to a federation link whose exchange is not in the file";
    return true;
  }

  void check_hash_id(const std::string& destination) {
    if (!members_.contains(hash_id_member)) return;
    if (json_util::count_at(members_, hash_id_member)) return;
    members_.erase(hash_id_member);
    if (catalog_.queue(out_.vhost, destination) != nullptr)
      out_.warning =
          "the queue may get other keys than before, because its warren_hash_id is not a whole "
          "number";
  }

  // Restores the voids in a headers binding exported by RabbitMQ. As strings they would match
  // almost no message.
  void read_voids(const std::string& source) {
    const catalog::ExchangeInfo* exchange = catalog_.exchange(out_.vhost, source);
    json::value* arguments = members_.if_contains("arguments");
    if (exchange == nullptr || exchange->type != "headers" || arguments == nullptr ||
        !arguments->is_object() || members_.contains(real_arguments) ||
        json_util::text_at(file_, "product_name") == "Warren")
      return;
    for (auto& header : arguments->get_object()) {
      if (!header.value().is_string() || header.value().get_string() != void_text) continue;
      header.value() = nullptr;
      out_.warning = fmt::format(
          "\"{}\" is imported as RabbitMQ's void value, which matches any value", void_text);
    }
  }

  bool is_named(std::string_view kind, std::string_view member = "name") {
    if (text(member).empty())
      out_.fault = fmt::format("it has no \"{}\"", member);
    else
      out_.what = fmt::format("{} '{}'", kind, text(member));
    return out_.fault.empty();
  }

  bool has_vhost() {
    out_.vhost = requester_.part.contains("vhost") ? requester_.at("vhost") : text("vhost");
    if (out_.vhost.empty())
      out_.fault =
          "it has no \"vhost\"; to import the export of a single vhost, name the target vhost";
    else if (!is_known_vhost())
      out_.fault = "its vhost is neither in the file nor in the cluster";
    return out_.fault.empty();
  }

  void grant(std::string_view kind, Handler* handler) {
    if (!is_named(kind, "user") || !has_vhost()) return;
    if (text("vhost").empty() || text("vhost") == out_.vhost)
      add(handler, {{"user", text("user")}});
    else
      out_.warning = fmt::format("ignored: it is for vhost '{}'", text("vhost"));
  }

  // Returns false if nothing is left of the policy. Only the policy with the highest priority
  // applies, so one that shadows another is kept, if necessary with a key that has no effect.
  bool drop_unsupported_keys(json::object& policy, bool of_operator) {
    json::value* definition = policy.if_contains("definition");
    if (definition == nullptr || !definition->is_object()) return true;
    json::object kept;
    std::vector<std::string> dropped;
    for (const auto& [name, value] : definition->get_object()) {
      if (is_unsupported_key(name))
        dropped.emplace_back(name);
      else
        kept[name] = value;
    }
    if (dropped.empty()) return true;
    const bool of_classic = std::ranges::any_of(dropped, is_mirroring_key);
    if (kept.empty() && has_other_policy(of_operator))
      kept = of_classic && !of_operator ? json::object{{"queue-mode", "default"}}
                                        : json::object{{"queue-version", 2}};
    std::vector<std::string_view> reasons;
    if (of_classic) reasons.emplace_back("every durable queue is replicated");
    if (!std::ranges::all_of(dropped, is_mirroring_key))
      reasons.emplace_back("federation has no such key");
    out_.warning =
        fmt::format("{} {}: {}", kept.empty() ? "ignored, because it has only" : "imported without",
                    fmt::join(dropped, ", "), fmt::join(reasons, ", and "));
    *definition = kept;
    if (kept.empty()) return false;
    return std::ranges::none_of(dropped, needs_classic_queue) ||
           limit_to_classic_queues(policy, of_operator);
  }

  // Returns false if the policy would apply to nothing. queue-mode excludes the other types and
  // still lets it apply to exchanges, but an operator policy cannot have that key.
  bool limit_to_classic_queues(json::object& policy, bool of_operator) {
    const std::string scope = json_util::text_at(policy, "apply-to");
    if (scope == "classic_queues" || scope == "exchanges") return true;
    if (of_operator && (scope == "quorum_queues" || scope == "streams")) {
      out_.warning = "ignored: RabbitMQ applies a mirroring policy to no quorum queue or stream";
      return false;
    }
    if (of_operator)
      policy["apply-to"] = "classic_queues";
    else
      policy["definition"].get_object().emplace("queue-mode", "default");
    out_.warning += fmt::format(". Its {} excludes quorum queues and streams, as these keys did",
                                of_operator ? "apply-to" : "queue-mode");
    return true;
  }

  // Does this entry's vhost have another policy, in the catalog or with a supported key in the
  // file?
  bool has_other_policy(bool of_operator) const {
    const auto exists = [&](const catalog::PolicyInfo& one) {
      return one.of_operator == of_operator;
    };
    const auto is_in_file = [&](const json::value& one) {
      const json::object& entry = one.get_object();
      if (!requester_.part.contains("vhost") && json_util::text_at(entry, "vhost") != out_.vhost)
        return false;
      if (of_operator)
        return json_util::text_at(entry, "component") == operator_policy_component &&
               json_util::text_at(entry, "name") != text("name");
      const json::value* definition = entry.if_contains("definition");
      return definition != nullptr && definition->is_object() &&
             std::ranges::any_of(definition->get_object(), [](const auto& setting) {
               return !is_unsupported_key(setting.key());
             });
    };
    return std::ranges::any_of(catalog_.policies()->of(out_.vhost), exists) ||
           std::ranges::any_of(file_.at(of_operator ? "parameters" : "policies").get_array(),
                               is_in_file);
  }

  void declare(Handler* handler) {
    if (text("name").starts_with("amq.")) {
      out_.warning = "ignored: its name is reserved";
      return;
    }
    members_.emplace("durable", true);
    add_as_node(handler, {});
  }

  void add(Handler* handler, Parts parts = {}) {
    Request request = requester_;
    parts.emplace("name", text("name"));
    parts.emplace("vhost", out_.vhost);
    request.part = std::move(parts);
    request.body = json::serialize(members_);
    out_.steps.push_back({handler, std::move(request)});
  }

  // An import needs no permissions in a vhost, because the file may give the importing user none.
  void add_as_node(Handler* handler, Parts parts) {
    add(handler, std::move(parts));
    Request& request = out_.steps.back().request;
    request = as_node(std::move(request));
  }

  const catalog::Snapshot& catalog_;
  const Request& requester_;
  const json::object& file_;
  const std::set<std::string>* new_vhosts_;
  json::object members_;
  ImportSteps out_;
};

template <void (Entry::*make)()>
ImportSteps steps_by(const ImportInput& input, const json::object& members) {
  Entry entry(input, members);
  (entry.*make)();
  entry.check_texts();
  return entry.take();
}

// Limits and parameters come last: a limit could refuse the file's own queues, and shovels need the
// queues. Topics precede bindings, which could give their partition numbers to other streams.
constexpr auto kinds = std::to_array<ImportKind>({
    {"vhosts", steps_by<&Entry::vhost>, compare_vhost},
    {"users", steps_by<&Entry::user>, compare_user},
    {"permissions", steps_by<&Entry::permission>, compare_permission},
    {"topic_permissions", steps_by<&Entry::topic_permission>, compare_topic_permission},
    {"global_parameters", steps_by<&Entry::global_parameter>, compare_global_parameter},
    {"policies", steps_by<&Entry::policy>, compare_policy},
    {"exchanges", steps_by<&Entry::exchange>, compare_exchange},
    {"vhosts", steps_by<&Entry::raise_own_queue_limit>, nullptr},
    {"parameters", steps_by<&Entry::raise_queue_limit>, nullptr},
    {"queues", steps_by<&Entry::queue>, compare_queue},
    {saved_topics_section, steps_by<&Entry::topic>, compare_topic},
    {"bindings", steps_by<&Entry::binding>, compare_binding},
    {"vhosts", steps_by<&Entry::vhost_limits>, compare_vhost_limits},
    {"parameters", steps_by<&Entry::parameter>, compare_parameter},
});

}  // namespace

const json::value* limits_parameter_in(const json::object& file, const Request& requester,
                                       const std::string& vhost) {
  const bool is_single = requester.part.contains("vhost");
  if (is_single && requester.at("vhost") != vhost) return nullptr;
  for (const json::value& entry : json_util::items_at(file, "parameters"))
    if (json_util::text_at(entry, "component") == limits_component &&
        (is_single || json_util::text_at(entry, "vhost") == vhost))
      return &json_util::member(entry, "value");
  return nullptr;
}

std::span<const ImportKind> import_kinds() {
  return kinds;
}

}  // namespace warren::http
