#include "broker/start_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <thread>

#include "broker/auth/password.h"
#include "broker/config/settings.h"
#include "broker/protocols/http/import.h"
#include "broker/protocols/http/vhost_seed.h"
#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"
#include "broker/runtime/spawn.h"

namespace warren {

namespace {

namespace fs = std::filesystem;
using catalog::internal_component;

// A cluster is founded with a user. This one has no password, so nobody can be it, and it goes
// before any client comes.
constexpr const char* founding_user = "warren-founder";
constexpr const char* hash_parameter = "imported-definitions";
constexpr const char* importer_parameter = "importing-node";
constexpr const char* seeded_parameter = "default-vhost-seeded";
constexpr Milliseconds look_every{50};
constexpr Milliseconds retry_after{1000};

std::unexpected<Error> refused(const std::string& path, std::string_view why) {
  return fail(ReplyCode::precondition_failed, fmt::format("load_definitions: {} {}", path, why));
}

// Hidden names are left out: Kubernetes keeps its own beside the files of a ConfigMap.
Result<std::vector<std::string>> files_at(const std::string& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return std::vector{path};
  std::vector<std::string> files;
  for (fs::directory_iterator at(path, error), end; !error && at != end; at.increment(error))
    if (std::error_code unknown;
        !at->path().filename().string().starts_with('.') && !at->is_directory(unknown))
      files.push_back(at->path().string());
  if (error) return refused(path, "cannot be read: " + error.message());
  std::ranges::sort(files);
  return files;
}

// `start` gets a promise of the value. Nothing: the node stops first.
template <typename Value, typename Start>
std::optional<Value> wait_for(const StartImport::Node& node, Start start) {
  const auto promise = std::make_shared<std::promise<Value>>();
  std::future<Value> value = promise->get_future();
  start(promise);
  while (value.wait_for(look_every) != std::future_status::ready) {
    if (!node.keep_trying()) return std::nullopt;
    runtime::tell_service_manager(runtime::ServiceState::starting, "imports definitions");
  }
  return value.get();
}

bool define(const StartImport::Node& node, catalog::Command command) {
  const auto outcome = wait_for<Result<catalog::Outcome>>(node, [&](const auto& promise) {
    node.definitions.define(std::move(command),
                            [promise](auto result) { promise->set_value(std::move(result)); });
  });
  return outcome && *outcome && !(*outcome)->error;
}

std::string noted(const catalog::Snapshot& catalog, std::string_view name) {
  const catalog::ParameterInfo* found = catalog.parameters().find({"", internal_component, name});
  return found != nullptr ? found->value : "";
}

// A claim ends with the life of the node that made it.
std::string claim_of(const catalog::NodeInfo& node) {
  return fmt::format("[{},{}]", node.id.value, node.incarnation.value);
}

bool is_held_by_another(const catalog::Snapshot& catalog, const std::string& claim, NodeId self) {
  bool held = false;
  catalog.for_each_node([&](const catalog::NodeInfo& node) {
    held |= node.id != self && !node.away() && claim_of(node) == claim;
  });
  return held;
}

boost::asio::awaitable<void> import_file(http::Definitions& definitions,
                                         std::shared_ptr<const boost::json::object> content,
                                         std::shared_ptr<std::promise<http::Response>> answer) {
  answer->set_value(
      co_await http::import_definitions(definitions, http::node_itself(), std::move(content)));
}

// `what` names the content in an error, whose code is 541 where another try may help.
Result<void> import_content(const StartImport::Node& node, const std::string& what,
                            const std::shared_ptr<const boost::json::object>& content) {
  const auto answer = wait_for<http::Response>(node, [&](const auto& promise) {
    runtime::spawn(node.reactor, "import", import_file(node.definitions, content, promise));
  });
  if (!answer) return fail(ReplyCode::internal_error, what + ": the node stops");
  if (answer->status < 300) return {};
  return fail(answer->status == 503 ? ReplyCode::internal_error : ReplyCode::precondition_failed,
              what + " is refused in part:\n" + http::text_of(answer->body.get_object(), "reason"));
}

// The vhost that a cluster is founded with counts as new, once, while there is no queue. Founders
// may do this at the same time: they all make the same.
Result<void> seed_default_vhost(const StartImport::Node& node) {
  const config::Settings& settings = node.definitions.settings();
  const auto catalog = node.definitions.catalog();
  if (settings.vhost_defaults.empty() || catalog->queue_count() != 0 ||
      !catalog->vhost_exists(settings.default_vhost) || !catalog->allows(catalog::metadata_level) ||
      !noted(*catalog, seeded_parameter).empty())
    return {};
  const auto seed = std::make_shared<const boost::json::object>(
      http::vhost_seed(settings.vhost_defaults, *catalog, settings.default_vhost));
  if (auto made = import_content(node, "what default_vhost is to get", seed); !made) return made;
  if (define(node, catalog::PutParameter{"", internal_component, seeded_parameter, "true"}))
    return {};
  return fail(ReplyCode::internal_error, "the defaults of default_vhost could not be noted");
}

}  // namespace

Result<StartImport> StartImport::read(const std::string& path) {
  StartImport import;
  if (path.empty()) return import;
  const auto paths = files_at(path);
  if (!paths) return std::unexpected(paths.error());
  std::string hash;
  for (const std::string& one : *paths) {
    std::ifstream in(one, std::ios::binary);
    if (!in) return refused(one, fmt::format("cannot be read: {}", std::strerror(errno)));
    const std::string text(std::istreambuf_iterator<char>(in), {});
    auto content = http::parse_definitions(text.empty() ? "{}" : text);
    if (!content) return refused(one, content.error());
    import.files_.push_back({one, std::make_shared<boost::json::object>(*std::move(content))});
    hash = auth::hash_password(hash + text, "defs");  // SHA-256, in base64
  }
  import.hash_ = fmt::format("\"{}\"", hash);
  return import;
}

void StartImport::prepare(catalog::Found& found) const {
  if (hash_.empty()) return;
  found.first_user.name = founding_user;
  found.first_user.tags.clear();
  found.password_hash.clear();
}

Result<void> StartImport::run(const Node& node) const {
  if (hash_.empty() && node.definitions.settings().vhost_defaults.empty()) return {};
  for (bool told = false; node.keep_trying(); std::this_thread::sleep_for(look_every)) {
    const Result<bool> done = take_turn(node);
    if (done.value_or(false)) return {};
    if (!done && done.error().code != ReplyCode::internal_error)
      return std::unexpected(done.error());
    if (!done) {
      runtime::log_warning("{}; trying again", done.error().text);
      std::this_thread::sleep_for(retry_after);
    } else if (!std::exchange(told, true)) {
      runtime::log_info("load_definitions: waiting for another node's import");
    }
  }
  return fail(ReplyCode::internal_error, "stopped during the import of definitions");
}

// False: another node's turn.
Result<bool> StartImport::take_turn(const Node& node) const {
  if (auto seeded = seed_default_vhost(node); !seeded) return std::unexpected(seeded.error());
  if (hash_.empty()) return true;
  const auto catalog = node.definitions.catalog();
  if (const auto* user = catalog->user(founding_user); user && user->password_hash.empty())
    define(node, catalog::DeleteUser{founding_user});
  // A cluster of the first release's formats can note nothing. Importing twice does no harm.
  const bool notes = catalog->allows(catalog::metadata_level);
  const std::string claim = noted(*catalog, importer_parameter);
  const catalog::NodeInfo* self = catalog->node(node.self);
  const bool claims = self != nullptr && claim == claim_of(*self);  // and must give that up
  if (notes && !claims && noted(*catalog, hash_parameter) == hash_) {
    runtime::log_info("load_definitions: the cluster has imported these definitions already");
    import_passing_part(node);
    return true;
  }
  if (self == nullptr || is_held_by_another(*catalog, claim, node.self)) return false;
  if (notes && !define(node, catalog::PutParameter{"", internal_component, importer_parameter,
                                                   claim_of(*self), claim}))
    return false;
  // Another node may have finished between the look and the claim.
  const std::string before = notes ? noted(*node.definitions.catalog(), hash_parameter) : "";
  if (before != hash_) {
    // If this import fails half way, the earlier files must count as new again.
    if (!before.empty() &&
        !define(node, catalog::DeleteParameter{"", internal_component, hash_parameter}))
      return fail(ReplyCode::internal_error, "load_definitions: the import could not be noted");
    if (auto imported = import_files(node); !imported) return std::unexpected(imported.error());
  }
  if (!notes) return true;
  if (define(node, catalog::PutParameter{"", internal_component, hash_parameter, hash_}) &&
      define(node, catalog::DeleteParameter{"", internal_component, importer_parameter}))
    return true;
  return fail(ReplyCode::internal_error, "load_definitions: the import could not be noted");
}

// What is refused here is in the log, and stops no start: an operator may have deleted its vhost.
void StartImport::import_passing_part(const Node& node) const {
  std::vector<const boost::json::object*> contents;
  for (const File& file : files_)
    contents.push_back(file.content.get());
  const auto part = std::make_shared<const boost::json::object>(http::passing_part(contents));
  if (!part->empty()) (void)import_content(node, "load_definitions", part);
}

Result<void> StartImport::import_files(const Node& node) const {
  for (const File& file : files_) {
    runtime::log_info("load_definitions: importing {}", file.path);
    if (auto done = import_content(node, "load_definitions: " + file.path, file.content); !done)
      return done;
  }
  return {};
}

}  // namespace warren
