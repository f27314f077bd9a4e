#include "broker/runtime/crash_report.h"

#include <execinfo.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <string_view>

namespace warren::runtime {

namespace {

void on_fatal_signal(int number) {
  alarm(2);  // ends the process if nobody reads standard error
  constexpr std::string_view title =
      "Warren has crashed. Please report this stack trace, with the version and the log:\n";
  std::array<void*, 64> frames{};
  const int count = backtrace(frames.data(), static_cast<int>(frames.size()));
  if (write(STDERR_FILENO, title.data(), title.size()) > 0)
    backtrace_symbols_fd(frames.data(), count, STDERR_FILENO);
  alarm(0);
  (void)raise(number);
}

}  // namespace

void report_crashes() {
  void* frame = nullptr;
  backtrace(&frame, 1);  // The first call loads a library, which a signal handler must not do.
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    struct sigaction action{};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_DFL) continue;  // A sanitizer writes a better report.
    action.sa_handler = on_fatal_signal;
    action.sa_flags = SA_RESETHAND;
    sigaction(number, &action, nullptr);
  }
}

}  // namespace warren::runtime
