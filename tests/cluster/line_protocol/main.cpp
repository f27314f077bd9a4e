// warren-server with the line protocol and the slow back end. The protocol's port is the management
// port plus 30. It runs until SIGTERM. It also has a bug: see fail_on_marked_entry().
#include <signal.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <exception>
#include <new>
#include <string>
#include <variant>

#include "broker/base/check.h"
#include "broker/config/load.h"
#include "broker/node/node.h"
#include "broker/node/restore/node_restore.h"
#include "broker/runtime/crash_report.h"
#include "broker/runtime/inherited.h"
#include "tests/cluster/line_protocol/connection.h"
#include "tests/cluster/line_protocol/slow_backend.h"

namespace {

void fail_on_marked_entry(warren::GroupId, const warren::raft::Entry& entry) {
  CHECK(!entry.bytes().contains("inject-bug"));
  CHECK(!entry.bytes().contains("inject-at-end\x04"));  // the EndTxn of such a transactional id
  if (entry.bytes().contains("inject-kill")) (void)raise(SIGKILL);
  if (entry.bytes().contains("inject-no-memory")) operator delete(operator new(SIZE_MAX / 4));
}

// Only a leader handles dead letters, and each new leader starts with the same one.
struct FailOnMarkedDeadLetter final : warren::queue_group::Observer {
  void on_applied(warren::GroupId, const warren::queue_group::QueueApplied&) override {}
  void on_sent(warren::GroupId, const warren::session::ToClient&) override {}
  void on_event(warren::GroupId, const warren::queue_group::Event& event) override {
    if (const auto* due = std::get_if<warren::queue_group::LettersDue>(&event))
      for (const auto& letter : due->letters)
        CHECK(letter.route.queue != "inject-leader-bug");
  }
};

warren::Result<warren::config::Settings> restore_if_asked(const warren::config::CommandLine& line,
                                                          const std::atomic<bool>& stopping) {
  if (line.restore_archive.empty()) return line.settings;
  const auto on_full_disk = [](const std::string&) { std::abort(); };
  return warren::restore_node(line.settings,
                              {line.restore_archive, line.restore_until, stopping, on_full_disk},
                              warren::restore_source(line.settings, line.restore_archive));
}

}  // namespace

int main(int argc, char** argv, char** environment) try {
  using namespace warren;
  const auto parsed =
      config::parse_command_line(std::span<const char* const>(argv, argc), environment);
  if (!parsed) {
    std::fputs(parsed.error().c_str(), stderr);
    return EXIT_FAILURE;
  }
  runtime::report_crashes();
  runtime::ignore_lost_readers();
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);

  const auto port = static_cast<std::uint16_t>(parsed->settings.management.port + 30);
  const ClientProtocol protocol{{.endpoints = {{"127.0.0.1", port}}, .log_name = "line"},
                                line::connection_factory};
  FailOnMarkedDeadLetter observer;
  const std::atomic<bool> stopping{false};
  const auto settings = restore_if_asked(*parsed, stopping);
  if (!settings) {
    std::fputs(settings.error().text.c_str(), stderr);
    return EXIT_FAILURE;
  }
  Node node(*settings,
            {{protocol}, {std::make_shared<line::SlowBackend>()}, fail_on_marked_entry, &observer});
  if (const Result<void> started = node.start(stopping); !started) {
    std::fputs(started.error().text.c_str(), stderr);
    return EXIT_FAILURE;
  }
  const timespec look_period{.tv_nsec = 250'000'000};
  while (node.look() == NextAction::serves)
    if (sigtimedwait(&signals, nullptr, &look_period) == SIGTERM) break;
  return EXIT_SUCCESS;
} catch (const std::exception& error) {
  std::fputs(error.what(), stderr);
  return EXIT_FAILURE;
}
