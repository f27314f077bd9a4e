// warrenctl: the operator's command line, with the commands and the output of RabbitMQ's tools.
#include <fmt/format.h>

#include <cstring>
#include <exception>
#include <filesystem>
#include <span>
#include <string>
#include <vector>

#include "broker/base/printable.h"
#include "broker/ctl/admin/rabbitmqadmin.h"
#include "broker/ctl/command.h"
#include "broker/ctl/command_line.h"

namespace {

// Leaves only the command in the process list, because many arguments may be or contain passwords.
void hide_arguments(std::span<char* const> arguments) {
  bool has_command = false;
  for (char* const argument : arguments) {
    if (!has_command && warren::ctl::find_command(argument) != nullptr)
      has_command = true;
    else
      std::memset(argument, 0, std::strlen(argument));
  }
}

}  // namespace

int main(int argc, char** argv) {
  try {  // a library's exception, at startup or in a request
    const std::vector<std::string> words(argv, argv + argc);
    if (argc > 1) hide_arguments({argv + 1, argv + argc});
    if (argc > 0 && std::filesystem::path(words[0]).filename() == "rabbitmqadmin")
      return warren::ctl::run_rabbitmqadmin(std::span(words).subspan(1));
    return warren::ctl::run_command_line(words);
  } catch (const std::exception& e) {
    fmt::print(stderr, "Error:\n{}\n", warren::printable(e.what()));
    return warren::ctl::exit_software;
  }
}
