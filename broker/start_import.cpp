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
#include "broker/protocols/http/import.h"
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
  http::Request asker;
  asker.login.tags = {"administrator"};
  answer->set_value(
      co_await http::import_definitions(definitions, std::move(asker), std::move(content)));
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
  if (hash_.empty()) return {};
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
    return true;
  }
  if (self == nullptr || is_held_by_another(*catalog, claim, node.self)) return false;
  if (notes && !define(node, catalog::PutParameter{"", internal_component, importer_parameter,
                                                   claim_of(*self), claim}))
    return false;
  // Another node may have finished between the look and the claim.
  if (!notes || noted(*node.definitions.catalog(), hash_parameter) != hash_)
    if (auto imported = import_files(node); !imported) return std::unexpected(imported.error());
  if (!notes) return true;
  if (define(node, catalog::PutParameter{"", internal_component, hash_parameter, hash_}) &&
      define(node, catalog::DeleteParameter{"", internal_component, importer_parameter}))
    return true;
  return fail(ReplyCode::internal_error, "load_definitions: the import could not be noted");
}

Result<void> StartImport::import_files(const Node& node) const {
  for (const File& file : files_) {
    runtime::log_info("load_definitions: importing {}", file.path);
    const auto answer = wait_for<http::Response>(node, [&](const auto& promise) {
      runtime::spawn(node.reactor, "import", import_file(node.definitions, file.content, promise));
    });
    if (!answer) return fail(ReplyCode::internal_error, "load_definitions: the node stops");
    if (answer->status < 300) continue;
    Error error = refused(file.path, "is refused in part:\n" +
                                         http::text_of(answer->body.get_object(), "reason"))
                      .error();
    if (answer->status == 503) error.code = ReplyCode::internal_error;
    return std::unexpected(std::move(error));
  }
  return {};
}

}  // namespace warren
