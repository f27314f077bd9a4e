// The retention that topics give to their streams, which shows in neither a stream's arguments nor
// its policies. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

namespace warren::ctl::backup {

// Absent: the stream's arguments and policies decide. Below 0: no limit.
struct TopicLimit {
  std::optional<std::int64_t> age_ms, bytes;

  bool limits_bytes() const { return bytes.value_or(-1) >= 0; }
  bool drops_records() const { return limits_bytes() || age_ms.value_or(-1) >= 0; }
  bool operator==(const TopicLimit&) const = default;
};

class TopicLimits {
 public:
  TopicLimits() = default;
  // `definitions` is an export of all vhosts.
  explicit TopicLimits(const boost::json::value& definitions);

  TopicLimit of(const std::string& vhost, const std::string& stream) const;

 private:
  std::map<std::pair<std::string, std::string>, TopicLimit> by_stream_;
};

}  // namespace warren::ctl::backup
