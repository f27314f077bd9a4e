#include "broker/protocols/http/import_steps.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <map>
#include <string_view>
#include <utility>

#include "broker/auth/password.h"
#include "broker/protocols/http/definition_json.h"
#include "broker/protocols/http/warning.h"

namespace warren::http {

namespace {

namespace json = boost::json;
using Parts = std::map<std::string, std::string>;

constexpr const char* max_queues = "max-queues";
constexpr std::string_view server_named = "amq.gen-";
constexpr std::size_t md5_hash_size = 28, sha512_hash_size = 92;  // with the salt, in base64

bool is_of_federation(std::string_view setting) {
  return setting.starts_with("federation-");
}

// Every durable queue has what mirrors were for, and nothing federates.
bool is_without_meaning(std::string_view setting) {
  return setting.starts_with("ha-") || is_of_federation(setting) ||
         setting == "queue-master-locator";
}

// Tools that write JSON from their own structs give null for what they do not have.
json::object without_nulls(const json::object& entry) {
  json::object kept;
  for (const auto& [name, value] : entry)
    if (!value.is_null()) kept[name] = value;
  return kept;
}

class Entry {
 public:
  Entry(const catalog::Snapshot& catalog, const Request& asker, const json::object& file,
        const json::object& entry)
      : catalog_(catalog), asker_(asker), file_(file), members_(without_nulls(entry)) {
    if (const json::value* real = entry.if_contains(real_arguments)) members_["arguments"] = *real;
  }

  ImportSteps take() { return std::move(out_); }

  void user() {
    if (!is_named("user")) return;
    members_.emplace("administrator", false);  // no tags, unless it has some
    // RabbitMQ before 3.6 names no algorithm, and had only MD5. Later ones fall back on a setting.
    const std::size_t size = text("hashing_algorithm").empty() ? text("password_hash").size() : 0;
    if (size == md5_hash_size) members_["hashing_algorithm"] = auth::md5_algorithm;
    if (size == sha512_hash_size) members_["hashing_algorithm"] = auth::sha512_algorithm;
    add(put_user);
  }

  // A number or a list in the place of a text would read as an empty one.
  void check_texts() {
    for (const char* name :
         {"password", "password_hash", "routing_key", "configure", "write", "read"})
      if (const json::value* value = members_.if_contains(name); value && !value->is_string()) {
        out_.fault = fmt::format("its \"{}\" must stand in quotes", name);
        out_.steps.clear();
      }
  }

  void vhost() {
    if (!is_named("vhost")) return;
    // The file's values count, those that it leaves out too.
    json::value& metadata = members_["metadata"];
    if (!metadata.is_object()) metadata = json::object();
    for (const char* name : {"tags", "default_queue_type"})
      metadata.get_object().emplace(name, "");
    add(put_vhost);
  }

  void permission() { grant("permission of", put_permission); }
  void topic_permission() { grant("topic permission of", put_topic_permission); }

  void global_parameter() {
    if (!is_named("global parameter")) return;
    const bool stands =
        text("name") == cluster_name_parameter && text("value") == catalog_.cluster_name();
    if (!stands && can_be_kept()) add(put_global_parameter);
  }

  void parameter() {
    if (!is_named("parameter") || !has_vhost()) return;
    const std::string component = text("component");
    if (component == operator_policy_component) {
      json::object* policy = members_["value"].if_object();
      if (policy != nullptr && !keep_what_has_meaning(*policy, true)) return;
    }
    if (component == limits_component || component == operator_policy_component || can_be_kept())
      add(put_parameter, {{"component", component}});
  }

  // The vhost's limit until now, or its default, must not refuse queues that the file's allows.
  void room_for_queues() {
    const std::string vhost = asker_.part.contains("vhost") ? asker_.at("vhost") : text("vhost");
    const json::object now = limits_json(catalog_, catalog::LimitOf::vhost, vhost);
    const json::value* limits = members_.if_contains("value");
    if (text("component") != limits_component || !now.contains(max_queues) || !limits) return;
    const bool has_none = *limits == json::array();  // as Erlang writes an empty object
    if (!has_none && !limits->is_object()) return;
    const json::value* given = has_none ? nullptr : limits->get_object().if_contains(max_queues);
    if (given != nullptr && !given->is_int64()) return;  // the parameter will be refused
    const std::int64_t most = given != nullptr ? given->get_int64() : -1;
    if (most >= 0 && most <= now.at(max_queues).to_number<std::int64_t>()) return;
    members_["value"] = most;
    add(most < 0 ? delete_vhost_limit : put_vhost_limit, {{"vhost", vhost}, {"limit", max_queues}});
  }

  void policy() {
    if (!is_named("policy") || !has_vhost()) return;
    if (keep_what_has_meaning(members_, false)) add(put_user_policy);
  }

  void exchange() {
    const json::value* name = members_.if_contains("name");
    if (name != nullptr && *name == "") return;
    if (!is_named("exchange") || !has_vhost() || catalog_.exchange(out_.vhost, text("name")))
      return;
    if (!members_.contains("type")) out_.warning = "it names no type, and is a direct one";
    declare(put_exchange);
  }

  void queue() {
    if (is_named("queue") && has_vhost() && !catalog_.queue(out_.vhost, text("name")))
      declare(put_queue);
  }

  void binding() {
    const std::string source = text("source"), to = text("destination");
    const std::string kind = text("destination_type");
    out_.what = fmt::format("binding from '{}' to '{}'", source, to);
    if (!members_.contains("source") || to.empty())
      out_.fault = "a binding needs a source and a destination";
    else if (!kind.empty() && kind != "queue" && kind != "exchange")
      out_.fault = "destination_type must be queue or exchange";
    else if (has_vhost() && !source.empty() && !to.starts_with(server_named)) {
      read_voids(source);
      add_as_node(post_binding,
                  {{"from", source}, {"kind", kind == "exchange" ? "e" : "q"}, {"to", to}});
    }
  }

 private:
  std::string text(std::string_view name) const { return text_of(members_, name); }

  // As a text it would match next to no message.
  void read_voids(const std::string& source) {
    const catalog::ExchangeInfo* exchange = catalog_.exchange(out_.vhost, source);
    json::value* arguments = members_.if_contains("arguments");
    if (exchange == nullptr || exchange->type != "headers" || arguments == nullptr ||
        !arguments->is_object() || members_.contains(real_arguments) ||
        text_of(file_, "product_name") == "Warren")
      return;
    for (auto& header : arguments->get_object()) {
      if (!header.value().is_string() || header.value().get_string() != void_text) continue;
      header.value() = nullptr;
      out_.warning =
          fmt::format("\"{}\" is taken for RabbitMQ's void, which any value matches", void_text);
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
    out_.vhost = asker_.part.contains("vhost") ? asker_.at("vhost") : text("vhost");
    if (out_.vhost.empty())
      out_.fault = "it has no \"vhost\"; the file of one vhost is imported into a vhost";
    else if (!catalog_.vhost_exists(out_.vhost))
      out_.fault = "that vhost is neither in the file nor here";
    return out_.fault.empty();
  }

  // The first release passed parameters over, and so does a cluster that may go back to it.
  bool can_be_kept() {
    if (catalog_.allows(catalog::metadata_level)) return true;
    out_.warning = fmt::format("passed over: {}", needs_level);
    return false;
  }

  void grant(std::string_view kind, DefinitionHandler* handler) {
    if (!is_named(kind, "user") || !has_vhost()) return;
    if (text("vhost").empty() || text("vhost") == out_.vhost)
      add(handler, {{"user", text("user")}});
    else
      out_.warning = fmt::format("passed over: it is for vhost '{}'", text("vhost"));
  }

  // False: nothing is left of the policy. Of several policies only the highest holds, so one that
  // keeps another from its queues must stand, if only with a setting that does nothing.
  bool keep_what_has_meaning(json::object& policy, bool of_operator) {
    json::value* definition = policy.if_contains("definition");
    if (definition == nullptr || !definition->is_object()) return true;
    json::object kept;
    std::vector<std::string> dropped;
    for (const auto& [name, value] : definition->get_object()) {
      if (is_without_meaning(name))
        dropped.emplace_back(name);
      else
        kept[name] = value;
    }
    if (dropped.empty()) return true;
    const bool of_classic = !std::ranges::all_of(dropped, is_of_federation);
    const bool widens =
        of_classic && !kept.empty() && text_of(policy, "apply-to") != "classic_queues";
    if (kept.empty() && has_other_policy(of_operator))
      kept = of_operator  ? json::object{{"queue-version", 2}}
             : of_classic ? json::object{{"queue-mode", "default"}}
                          : json::object{{"queue-leader-locator", "balanced"}};
    out_.warning = fmt::format(
        "{} {}: every durable queue is replicated, and nothing federates{}",
        kept.empty() ? "passed over, as it has only" : "imported without", fmt::join(dropped, ", "),
        widens
            ? ". It may now hold for quorum queues too: apply it to classic_queues if it must not"
            : "");
    *definition = kept;
    return !kept.empty();
  }

  // In this entry's vhost: one that stands, or one of the file that has a meaning.
  bool has_other_policy(bool of_operator) const {
    const auto stands = [&](const catalog::PolicyInfo& one) {
      return one.of_operator == of_operator && one.vhost == out_.vhost;
    };
    const auto comes = [&](const json::value& one) {
      const json::object& entry = one.get_object();
      if (!asker_.part.contains("vhost") && text_of(entry, "vhost") != out_.vhost) return false;
      if (of_operator)
        return text_of(entry, "component") == operator_policy_component &&
               text_of(entry, "name") != text("name");
      const json::value* definition = entry.if_contains("definition");
      return definition != nullptr && definition->is_object() &&
             std::ranges::any_of(definition->get_object(), [](const auto& setting) {
               return !is_without_meaning(setting.key());
             });
    };
    return std::ranges::any_of(catalog_.policies()->all(), stands) ||
           std::ranges::any_of(file_.at(of_operator ? "parameters" : "policies").get_array(),
                               comes);
  }

  void declare(DefinitionHandler* handler) {
    if (text("name").starts_with("amq.")) {
      out_.warning = "passed over: its name is reserved";
      return;
    }
    members_.emplace("durable", true);
    add_as_node(handler, {});
  }

  void add(DefinitionHandler* handler, Parts parts = {}) {
    Request request = asker_;
    parts.emplace("name", text("name"));
    parts.emplace("vhost", out_.vhost);
    request.part = std::move(parts);
    request.body = json::serialize(members_);
    out_.steps.push_back({handler, std::move(request)});
  }

  // An import needs no permissions in a vhost: the file may well give the importer none.
  void add_as_node(DefinitionHandler* handler, Parts parts) {
    add(handler, std::move(parts));
    out_.steps.back().request.login.user.clear();
  }

  const catalog::Snapshot& catalog_;
  const Request& asker_;
  const json::object& file_;
  json::object members_;
  ImportSteps out_;
};

template <void (Entry::*make)()>
ImportSteps steps_by(const catalog::Snapshot& catalog, const Request& asker,
                     const json::object& file, const json::object& members) {
  Entry entry(catalog, asker, file, members);
  (entry.*make)();
  entry.check_texts();
  return entry.take();
}

// Parameters come last: a limit would refuse the file's own queues, and a shovel needs them.
constexpr std::array kinds{ImportKind{"vhosts", steps_by<&Entry::vhost>},
                           ImportKind{"users", steps_by<&Entry::user>},
                           ImportKind{"permissions", steps_by<&Entry::permission>},
                           ImportKind{"topic_permissions", steps_by<&Entry::topic_permission>},
                           ImportKind{"global_parameters", steps_by<&Entry::global_parameter>},
                           ImportKind{"policies", steps_by<&Entry::policy>},
                           ImportKind{"exchanges", steps_by<&Entry::exchange>},
                           ImportKind{"parameters", steps_by<&Entry::room_for_queues>},
                           ImportKind{"queues", steps_by<&Entry::queue>},
                           ImportKind{"bindings", steps_by<&Entry::binding>},
                           ImportKind{"parameters", steps_by<&Entry::parameter>}};

}  // namespace

std::span<const ImportKind> import_kinds() {
  return kinds;
}

}  // namespace warren::http
