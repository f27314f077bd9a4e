#include "broker/node/data_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <iterator>

#include "broker/config/remote_path.h"
#include "broker/node/store/file_modes.h"
#include "broker/runtime/log.h"

namespace warren {

namespace {

namespace fs = std::filesystem;

constexpr char join_file[] = "join";
constexpr char restored_file[] = "restored";
constexpr char vote_file[] = "bootstrap-vote";
constexpr char secret_file[] = "needs-secret";
constexpr char tls_file[] = "needs-tls";
constexpr char loopback_file[] = "loopback-only";
constexpr char all_plugins_file[] = "plugins-complete";
// Only release 0.5.0 reads it. After a rollback, it opens guest in a store without this file.
constexpr char current_defaults_file[] = "current-defaults";
constexpr char alarm_file[] = "data-loss-alarm";
constexpr char ended_sessions_file[] = "ended-sessions";
constexpr char removed_file[] = "store/removed-from-cluster";
constexpr char forgotten_prefix[] = "store.forgotten-";

std::string plugin_file(std::string_view name) {
  return fmt::format("plugin-{}", name);
}

bool make_durable(const fs::path& path) {
  const int descriptor = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool synced = ::fsync(descriptor) == 0;
  ::close(descriptor);
  return synced;
}

bool rename_durably(const fs::path& from, const fs::path& to) {
  return std::rename(from.c_str(), to.c_str()) == 0 && make_durable(to.parent_path());
}

std::unexpected<Error> cannot_write(const fs::path& path) {
  return fail(ReplyCode::internal_error,
              fmt::format("cannot write {}: {}", path.string(), std::strerror(errno)));
}

}  // namespace

Result<void> DataDirectory::write(const char* name, const std::string& text) const {
  const fs::path file = path_ / name, draft = file.string() + ".new";
  if ((std::ofstream(draft) << text).flush() && make_durable(draft) && rename_durably(draft, file))
    return {};
  return cannot_write(file);
}

// The directories above the data directory may be shared, so they keep the usual mode.
Result<void> DataDirectory::prepare_store() const {
  const fs::path store = (path_ / "store").lexically_normal();
  std::error_code error;
  const fs::file_status found = fs::status(store, error);
  if (const auto remote = config::remote_path_error(path_.string()); remote && !fs::exists(found))
    return fail(ReplyCode::internal_error, "data_dir " + *remote);
  if (!fs::exists(found)) fs::create_directories(store.parent_path().parent_path(), error);
  close_data_to_others(path_);
  fs::create_directories(store, error);
  if (!error) return fs::exists(found) ? Result<void>() : set_mark(current_defaults_file, true);
  return fail(ReplyCode::internal_error,
              fmt::format("cannot create the data directory {}: {} (set data_dir)", path_.string(),
                          error.message()));
}

Result<std::string> DataDirectory::plan_join(DiskId disk, OldStore old,
                                             const std::vector<std::string>& seeds) const {
  const std::string aside = fmt::format(
      "{}{:016x}", old == OldStore::kept ? "store.kept-" : forgotten_prefix, disk.value);
  if (auto written = write(join_file, fmt::format("{}\n{}\n", aside, fmt::join(seeds, "\n")));
      !written)
    return std::unexpected(written.error());
  return (path_ / aside).string();
}

// The plan is changed to "-" before a new store is created, so that the new store is never mistaken
// for the old one.
Result<std::vector<std::string>> DataDirectory::begin_join() const {
  std::ifstream plan(path_ / join_file);
  std::string aside = "-";
  plan >> aside;
  std::vector<std::string> seeds(std::istream_iterator<std::string>(plan), {});
  if (aside == "-") return seeds;
  // The cluster that it joins may not have the secret everywhere yet.
  if (auto opened = set_needs_secret(false); !opened) return std::unexpected(opened.error());
  if (!rename_durably(path_ / "store", path_ / aside) && errno != ENOENT)
    return cannot_write(path_ / aside);
  if (auto written = write(join_file, fmt::format("-\n{}\n", fmt::join(seeds, "\n"))); !written)
    return std::unexpected(written.error());
  runtime::log_info("moved the old data to {}; joining the cluster as a new node",
                    (path_ / aside).string());
  return seeds;
}

void DataDirectory::end_join() const {
  std::error_code error;
  fs::remove(path_ / join_file, error);
  for (const fs::directory_entry& entry : fs::directory_iterator(path_, error)) {
    if (!entry.path().filename().string().starts_with(forgotten_prefix)) continue;
    fs::remove_all(entry.path(), error);
    runtime::log_info("this node is in sync; its old data in {} {}", entry.path().string(),
                      error ? "cannot be deleted: " + error.message() : "is deleted");
  }
}

bool DataDirectory::has_join_plan() const {
  std::error_code error;
  return fs::exists(path_ / join_file, error);
}

std::string DataDirectory::completed_restore() const {
  std::string request;
  std::getline(std::ifstream(path_ / restored_file), request);
  return request;
}

Result<void> DataDirectory::set_completed_restore(const std::string& request) const {
  return request.empty() ? set_mark(restored_file, false) : write(restored_file, request + "\n");
}

Result<void> DataDirectory::replace_empty_store(const fs::path& by) const {
  if (make_durable(by) && rename_durably(by, path_ / "store")) return {};
  return cannot_write(path_ / "store");
}

std::string DataDirectory::bootstrap_vote() const {
  std::ifstream in(path_ / vote_file);
  return {std::istreambuf_iterator<char>(in), {}};
}

Result<void> DataDirectory::set_bootstrap_vote(const std::string& vote) const {
  return write(vote_file, vote);
}

std::set<std::string> DataDirectory::ended_sessions() const {
  std::ifstream in(path_ / ended_sessions_file);
  return {std::istream_iterator<std::string>(in), std::istream_iterator<std::string>()};
}

Result<void> DataDirectory::set_ended_sessions(const std::set<std::string>& names) const {
  if (names.empty()) return set_mark(ended_sessions_file, false);
  return write(ended_sessions_file, fmt::format("{}\n", fmt::join(names, "\n")));
}

std::string DataDirectory::data_loss_alarm() const {
  std::string text;
  if (!std::getline(std::ifstream(path_ / alarm_file), text)) return {};
  return fmt::format("{} Delete {} to clear this alarm.", text, (path_ / alarm_file).string());
}

Result<void> DataDirectory::raise_data_loss_alarm(const std::string& text) const {
  return write(alarm_file, text + "\n");
}

bool DataDirectory::needs_secret() const {
  std::error_code error;
  return fs::exists(path_ / secret_file, error);
}

Result<void> DataDirectory::set_needs_secret(bool needs) const {
  return set_mark(secret_file, needs);
}

bool DataDirectory::needs_tls() const {
  std::error_code error;
  return fs::exists(path_ / tls_file, error);
}

Result<void> DataDirectory::set_needs_tls(bool needs) const {
  return set_mark(tls_file, needs);
}

bool DataDirectory::is_loopback_only() const {
  std::error_code error;
  return fs::exists(path_ / loopback_file, error);
}

Result<void> DataDirectory::set_loopback_only(bool only) const {
  return set_mark(loopback_file, only);
}

bool DataDirectory::has_plugin(std::string_view name) const {
  std::error_code error;
  return fs::exists(path_ / plugin_file(name), error);
}

Result<void> DataDirectory::set_plugin(std::string_view name, bool enabled) const {
  return set_mark(plugin_file(name).c_str(), enabled);
}

bool DataDirectory::has_all_plugins() const {
  std::error_code error;
  return fs::exists(path_ / all_plugins_file, error);
}

Result<void> DataDirectory::set_has_all_plugins() const {
  return set_mark(all_plugins_file, true);
}

bool DataDirectory::was_removed() const {
  std::error_code error;
  return fs::exists(path_ / removed_file, error);
}

Result<void> DataDirectory::set_removed(bool removed) const {
  return set_mark(removed_file, removed);
}

Result<void> DataDirectory::set_mark(const char* name, bool present) const {
  if (present) return write(name, "");
  std::error_code absent;
  fs::remove(path_ / name, absent);
  return {};
}

}  // namespace warren
