#include "broker/runtime/crash_report.h"

#include <execinfo.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <memory>
#include <new>
#include <string_view>

namespace warren::runtime {

namespace {

std::atomic<void (*)()> note_bug{nullptr};
std::atomic<bool> lacks_memory{false};

void on_fatal_signal(int number, siginfo_t* info, void*) {
  const bool is_own = info->si_code > 0 || info->si_pid == getpid();
  alarm(10);  // ends the process if the disk hangs
  if (const auto note = note_bug.load();
      note != nullptr && is_own && number != SIGBUS && !lacks_memory)
    note();
  alarm(2);  // ends the process if nobody reads standard error
  constexpr std::string_view title =
      "Warren has crashed. Please report this stack trace, with the version and the log:\n";
  std::array<void*, 64> frames{};
  const int count = backtrace(frames.data(), static_cast<int>(frames.size()));
  if (write(STDERR_FILENO, title.data(), title.size()) > 0)
    backtrace_symbols_fd(frames.data(), count, STDERR_FILENO);
  alarm(0);
  (void)signal(number, SIG_DFL);
  (void)raise(number);
}

}  // namespace

void on_crash_by_bug(void (*note)()) {
  note_bug = note;
}

void reserve_crash_stack() {
  stack_t stack{};
  sigaltstack(nullptr, &stack);
  if ((stack.ss_flags & SS_DISABLE) == 0) return;  // A sanitizer has its own.
  constexpr std::size_t size = 64u << 10;
  thread_local const auto memory = std::make_unique_for_overwrite<std::array<char, size>>();
  stack = {.ss_sp = memory.get(), .ss_flags = 0, .ss_size = size};
  sigaltstack(&stack, nullptr);
}

void report_crashes() {
  std::set_new_handler([] {
    lacks_memory = true;
    std::set_new_handler(nullptr);  // The allocation then fails as usual.
  });
  void* frame = nullptr;
  backtrace(&frame, 1);  // The first call loads a library, which a signal handler must not do.
  for (const int number : {SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL}) {
    struct sigaction action{};
    sigaction(number, nullptr, &action);
    if (action.sa_handler != SIG_DFL) continue;  // A sanitizer writes a better report.
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    sigaction(number, &action, nullptr);
  }
}

}  // namespace warren::runtime
