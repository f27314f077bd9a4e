// warren-server: reads its settings, and runs a Node until SIGTERM or SIGINT, or until it has left.
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <fstream>
#include <future>
#include <optional>
#include <span>
#include <thread>

#include "broker/base/printable.h"
#include "broker/base/secrets.h"
#include "broker/base/version.h"
#include "broker/config/effective.h"
#include "broker/config/load.h"
#include "broker/config/rabbitmq/rules.h"
#include "broker/config/table.h"
#include "broker/config/values.h"
#include "broker/node/cluster_port.h"
#include "broker/node/data_directory.h"
#include "broker/node/image/image_start.h"
#include "broker/node/logging/log_setup.h"
#include "broker/node/node.h"
#include "broker/node/restore/node_restore.h"
#include "broker/node/restore/restore_directory.h"
#include "broker/node/shovels/static_definition.h"
#include "broker/node/tls_contexts.h"
#include "broker/runtime/boot_deadline.h"
#include "broker/runtime/crash_report.h"
#include "broker/runtime/inherited.h"
#include "broker/runtime/log.h"
#include "broker/runtime/service_manager.h"

extern char** environ;

// What jemalloc reads at its start: few arenas, so that they do not keep each other's peaks, and
// what is free goes back to the system within three seconds, by a thread of its own. A busy node
// suspends that (runtime::MemoryRetention).
extern "C" {
const char* malloc_conf =
    "narenas:4,background_thread:true,max_background_threads:1,dirty_decay_ms:3000,muzzy_decay_ms:"
    "0";
}

namespace {

using warren::runtime::ServiceState;
using warren::runtime::tell_service_manager;

std::atomic<bool> stopping{false};
constexpr std::chrono::milliseconds look_every{250};
// Long enough for machines that boot together to find each other.
constexpr std::chrono::seconds max_boot_delay{20};

// How long a restore may take to stop by itself, for example while its bucket is silent.
constexpr std::chrono::seconds restore_stop_patience{2};

// Signals are taken by one thread, so that nothing runs in a handler.
std::future<void> watch_signals(const sigset_t& signals) {
  std::promise<void> told;
  std::future<void> signalled = told.get_future();
  std::thread([signals, told = std::move(told)]() mutable {
    int signal = 0;
    sigwait(&signals, &signal);
    stopping = true;
    told.set_value();
  }).detach();
  return signalled;
}

void report_failed_start(const std::string& reason) {
  const std::string text = "cannot start: " + warren::printable_lines(reason);
  for (const std::string_view line : warren::config::split(text, '\n'))
    warren::runtime::log_error("{}", line);
  warren::runtime::log_flush();
  std::fprintf(stderr, "warren-server: %s\n", text.c_str());
  tell_service_manager(ServiceState::failed, text);
}

// A removed node joins its cluster again only when an operator starts it.
bool stays_removed(const warren::config::Settings& settings) {
  const warren::DataDirectory folder(settings.data_dir);
  if (!folder.was_removed()) return false;
  if (settings.unattended_start) return true;
  warren::runtime::log_warning(
      "this node was removed from its cluster earlier, and is now joining it again as a new node");
  (void)folder.set_removed(false);
  return false;
}

int stop_as_removed() {
  constexpr char reason[] =
      "this node was removed from its cluster and stays stopped. Disable the service, or run "
      "'service warren start' to join again as a new node";
  warren::runtime::log_warning("{}", reason);
  // A service manager restarts a process that ends before it was ready.
  tell_service_manager(ServiceState::serving, reason);
  return EXIT_SUCCESS;
}

warren::Result<void> start(warren::Node& node, const warren::config::Settings& settings) {
  std::optional<warren::runtime::BootDeadline> deadline;
  if (settings.unattended_start) deadline.emplace(max_boot_delay);
  auto started = node.start(stopping);
  if (started) warren::announce_image_start(settings);
  return started;
}

warren::Result<warren::NextAction> run_node(const warren::config::Settings& settings,
                                            const std::future<void>& signalled) {
  using warren::NextAction;
  warren::Node node(settings);
  if (auto started = start(node, settings);
      !started && !stopping && node.look() == NextAction::serves) {
    report_failed_start(started.error().text);
    return std::unexpected(started.error());
  }
  NextAction fate = NextAction::serves;
  while (!stopping && (fate == NextAction::serves ||
                       (fate == NextAction::retires && settings.wait_after_leave))) {
    fate = node.look();
    if (fate == NextAction::retires) node.stop_serving();
    signalled.wait_for(look_every);  // after the last look too: its answers are on their way
  }
  if (fate == NextAction::begins_anew && !stopping) return fate;
  warren::runtime::log_info("stopping");
  tell_service_manager(ServiceState::stopping,
                       "transferring leadership to other nodes before stopping");
  return NextAction::retires;
}

void report_stopped_restore() {
  warren::runtime::log_warning("stopped before the restore was complete: run it again");
  warren::runtime::log_flush();
  tell_service_manager(ServiceState::stopping, "stopped");
}

// Returns the node's settings. A restore may be ended at any point, because the next one begins
// again.
warren::Result<warren::config::Settings> restore(const warren::config::CommandLine& line) {
  const warren::config::Settings& settings = line.settings;
  if (line.restore_archive.empty()) {
    const auto checked = warren::check_no_unfinished_restore(settings.data_dir);
    if (!checked) return std::unexpected(checked.error());
    return settings;
  }
  std::optional<warren::runtime::BootDeadline> deadline;
  if (settings.unattended_start) deadline.emplace(max_boot_delay);
  const auto on_full_disk = [](const std::string& reason) {
    report_failed_start(reason);
    std::_Exit(EXIT_FAILURE);
  };
  const char* variable = std::getenv("WARREN_RESTORE_ARCHIVE");
  const bool is_standing = settings.unattended_start || (variable != nullptr && *variable != '\0');
  auto restored = std::async(std::launch::async, [&] {
    return warren::restore_node(
        settings,
        {line.restore_archive, line.restore_until, stopping, on_full_disk, {}, is_standing},
        warren::restore_source(settings, line.restore_archive));
  });
  while (restored.wait_for(look_every) != std::future_status::ready)
    if (stopping && restored.wait_for(restore_stop_patience) != std::future_status::ready) {
      report_stopped_restore();
      std::_Exit(EXIT_SUCCESS);
    }
  return restored.get();
}

// For as long as it lives, the file holds this process's id.
class PidFile {
 public:
  explicit PidFile(std::string path) : path_(std::move(path)) {
    if (path_.empty() || std::ofstream(path_) << getpid() << std::flush) return;
    warren::runtime::log_warning(
        "cannot write pid_file {}: check that its directory exists and is writable", path_);
    path_.clear();
  }
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;
  ~PidFile() {
    if (!path_.empty()) std::remove(path_.c_str());
  }

 private:
  std::string path_;
};

int check(const warren::config::CommandLine& line) {
  warren::runtime::log_set_level(warren::runtime::LogLevel::warning);
  auto usable = warren::check_certificate_files(line.settings);
  if (usable) usable = warren::check_cluster_credential(line.settings);
  if (usable) usable = warren::check_static_shovels(line.settings);
  warren::runtime::log_flush();
  if (!usable) {
    std::fprintf(stderr, "%s\n", usable.error().text.c_str());
    return EXIT_FAILURE;
  }
  for (const std::string& file : line.report.files)
    std::printf("# from %s\n", file.c_str());
  for (const std::string& notice : line.report.notices)
    std::fprintf(stderr, "%s\n", notice.c_str());
  for (const auto& [key, value] : warren::config::effective_settings(line.settings))
    std::printf("%s = %s\n", key.c_str(), value.c_str());
  return EXIT_SUCCESS;
}

int run(const warren::config::CommandLine& line) {
  const warren::config::Settings& settings = line.settings;
  warren::runtime::report_crashes();
  warren::runtime::ignore_lost_readers();
  warren::runtime::raise_descriptor_limit();
  if (const auto prepared = warren::prepare_image_start(settings); !prepared) {
    std::fprintf(stderr, "warren-server: cannot start: %s\n",
                 warren::printable_lines(prepared.error().text).c_str());
    return EXIT_FAILURE;
  }
  const auto log = warren::set_up_log(settings);
  if (!log) {
    std::fprintf(stderr, "warren-server: %s\n", log.error().c_str());
    tell_service_manager(ServiceState::failed, "cannot start: " + log.error());
    return EXIT_FAILURE;
  }
  warren::runtime::log_info("Warren {}", warren::build_version());
  for (const std::string& file : line.report.files)
    warren::runtime::log_info("settings from {}", file);
  for (const std::string& notice : line.report.notices)
    warren::runtime::log_warning("{}", notice);
  const PidFile pid_file(settings.pid_file);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  sigaddset(&signals, SIGINT);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const std::future<void> signalled = watch_signals(signals);

  const auto node_settings = restore(line);
  if (!node_settings) {
    stopping ? report_stopped_restore() : report_failed_start(node_settings.error().text);
    return stopping ? EXIT_SUCCESS : EXIT_FAILURE;
  }
  warren::Result<warren::NextAction> fate = warren::NextAction::begins_anew;
  while (fate == warren::NextAction::begins_anew) {
    if (stays_removed(settings)) return stop_as_removed();
    fate = run_node(*node_settings, signalled);
  }
  if (!fate) return EXIT_FAILURE;
  warren::runtime::log_info("stopped");
  tell_service_manager(ServiceState::stopping, "stopped");
  warren::runtime::log_flush();
  return EXIT_SUCCESS;
}

}  // namespace

int main(int argc, char** argv) try {
  warren::runtime::keep_standard_descriptors();
  auto line = warren::config::parse_command_line(std::span<const char* const>(argv, argc), environ);
  warren::hide_secret_arguments({argv, argv + argc});
  if (!line) {
    std::fprintf(stderr, "%s\n", line.error().c_str());
    tell_service_manager(ServiceState::failed, "cannot start: " + line.error());
    return EXIT_FAILURE;
  }
  if (line->help) {
    std::fputs(warren::config::usage().c_str(), stdout);
    return EXIT_SUCCESS;
  }
  if (line->help_config) {
    std::fputs(warren::config::describe_settings().c_str(), stdout);
    return EXIT_SUCCESS;
  }
  if (line->help_rabbitmq) {
    std::fputs(warren::config::describe_rules().c_str(), stdout);
    return EXIT_SUCCESS;
  }
  if (line->version) {
    fmt::print("{}\n", warren::build_version());
    return EXIT_SUCCESS;
  }
  std::string& product_version = line->settings.product_version;
  if (product_version.empty()) product_version = warren::build_version();
  return line->check ? check(*line) : run(*line);
} catch (const std::exception& error) {
  std::fprintf(stderr, "warren-server: %s\n", error.what());
  tell_service_manager(ServiceState::failed, error.what());
  return EXIT_FAILURE;
}
