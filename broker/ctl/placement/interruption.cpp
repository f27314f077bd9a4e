#include "broker/ctl/placement/interruption.h"

#include <unistd.h>

#include <csignal>
#include <string>

#include "broker/base/printable.h"

namespace warren::ctl {

namespace {

std::string interruption_text;

void print_and_end(int number) {
  [[maybe_unused]] const auto written =
      ::write(STDERR_FILENO, interruption_text.data(), interruption_text.size());
  std::signal(number, SIG_DFL);
  std::raise(number);
}

}  // namespace

void say_when_interrupted(std::string_view line) {
  interruption_text = "\n" + printable(line) + "\n";
  std::signal(SIGINT, print_and_end);
}

}  // namespace warren::ctl
