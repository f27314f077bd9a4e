// Looking up a name that stands for many hosts. It blocks: never on a reactor.
#pragma once

#include <string>
#include <vector>

namespace warren::runtime {

// "host:port" for each address of the host in `address`. None: the name is not known now.
std::vector<std::string> addresses_behind(const std::string& address);

}  // namespace warren::runtime
