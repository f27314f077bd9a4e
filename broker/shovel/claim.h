// Claim: which life of which node runs a shovel, and how the shovel fares there. The catalog keeps
// it as an internal parameter, so a node takes a shovel by compare-and-set and every node can list
// it. Pure: any thread.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <string_view>

namespace warren::shovel {

struct Claim {
  static constexpr std::string_view prefix = "shovel/";

  std::string node;  // empty: nobody's
  std::uint64_t life = 0;
  bool restart = false;  // an operator asks for it
  boost::json::object status;

  // Of its parameter.
  static std::string name_of(std::string_view vhost, std::string_view shovel);
  static Claim read(std::string_view text);
  std::string text() const;
};

}  // namespace warren::shovel
