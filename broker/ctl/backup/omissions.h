// What an incomplete backup lacks, as its manifest records it. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string>
#include <vector>

namespace warren::ctl::backup {

struct Omission {
  std::uint64_t queue_id = 0;  // in the backup; 0 if it concerns no single queue
  std::string text;            // such as "3 messages of queue 'a' in virtual host '/': ..."
};

void add_omissions(boost::json::object& manifest, const std::vector<Omission>& omissions);
// Empty for a complete backup.
std::vector<Omission> omissions_of(const boost::json::object& manifest);
// One text for each of the first omissions, and one that counts the others.
std::vector<std::string> omission_texts(const std::vector<Omission>& omissions);

}  // namespace warren::ctl::backup
