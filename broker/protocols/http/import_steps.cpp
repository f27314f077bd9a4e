#include "broker/protocols/http/import_steps.h"

#include <fmt/format.h>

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

constexpr std::string_view server_named = "amq.gen-";
constexpr std::size_t md5_hash_size = 28;  // with its salt, in base64

// Every durable queue has what mirrors were for, and nothing federates.
bool is_without_meaning(std::string_view setting) {
  return setting.starts_with("ha-") || setting.starts_with("federation-") ||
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
  Entry(const catalog::Snapshot& catalog, const Request& asker, const json::object& entry)
      : catalog_(catalog), asker_(asker), members_(without_nulls(entry)) {}

  ImportSteps take() { return std::move(out_); }

  void user() {
    if (!is_named("user")) return;
    members_.emplace("tags", "");
    // RabbitMQ before 3.6 names no algorithm, and had only this one.
    if (text("hashing_algorithm").empty() && text("password_hash").size() == md5_hash_size)
      members_["hashing_algorithm"] = auth::md5_algorithm;
    add(put_user);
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
    if (component == limits_component || component == operator_policy_component || can_be_kept())
      add(put_parameter, {{"component", component}});
  }

  void policy() {
    if (!is_named("policy") || !has_vhost()) return;
    json::value* definition = members_.if_contains("definition");
    if (definition == nullptr || !definition->is_object()) return add(put_user_policy);
    json::object kept;
    std::vector<std::string> dropped;
    for (const auto& [name, value] : definition->get_object()) {
      if (is_without_meaning(name))
        dropped.emplace_back(name);
      else
        kept[name] = value;
    }
    if (!dropped.empty())
      out_.warning = fmt::format("{} {}: every durable queue is replicated, and nothing federates",
                                 kept.empty() ? "passed over, as it has only" : "imported without",
                                 fmt::join(dropped, ", "));
    if (kept.empty() && !dropped.empty()) return;
    *definition = std::move(kept);
    add(put_user_policy);
  }

  void exchange() {
    const json::value* name = members_.if_contains("name");
    if (name != nullptr && *name == "") return;
    if (is_named("exchange") && has_vhost() && !catalog_.exchange(out_.vhost, text("name")))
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
    else if (has_vhost() && !source.empty() && !to.starts_with(server_named))
      add_as_node(post_binding,
                  {{"from", source}, {"kind", kind == "exchange" ? "e" : "q"}, {"to", to}});
  }

 private:
  std::string text(std::string_view name) const { return text_of(members_, name); }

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
    if (is_named(kind, "user") && has_vhost()) add(handler, {{"user", text("user")}});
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
  json::object members_;
  ImportSteps out_;
};

template <void (Entry::*make)()>
ImportSteps steps_by(const catalog::Snapshot& catalog, const Request& asker,
                     const json::object& members) {
  Entry entry(catalog, asker, members);
  (entry.*make)();
  return entry.take();
}

// Parameters come last: a limit would refuse the file's own queues, and a shovel needs them.
constexpr std::array kinds{ImportKind{"users", steps_by<&Entry::user>},
                           ImportKind{"vhosts", steps_by<&Entry::vhost>},
                           ImportKind{"permissions", steps_by<&Entry::permission>},
                           ImportKind{"topic_permissions", steps_by<&Entry::topic_permission>},
                           ImportKind{"global_parameters", steps_by<&Entry::global_parameter>},
                           ImportKind{"policies", steps_by<&Entry::policy>},
                           ImportKind{"exchanges", steps_by<&Entry::exchange>},
                           ImportKind{"queues", steps_by<&Entry::queue>},
                           ImportKind{"bindings", steps_by<&Entry::binding>},
                           ImportKind{"parameters", steps_by<&Entry::parameter>}};

}  // namespace

std::span<const ImportKind> import_kinds() {
  return kinds;
}

}  // namespace warren::http
