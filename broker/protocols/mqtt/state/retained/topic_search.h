// Finds the messages of a retained store that match a topic filter, with bounded work for each
// call. Results are in the order of ordinals, so that their bodies are read in the order of the
// log, and any replica can continue a search. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "broker/protocols/mqtt/state/retained/retained_topics.h"

namespace warren::queue_group {

struct TopicSearch {
  std::string_view filter;  // must be valid
  Ordinal from;
  Stamp now;  // expired messages are omitted
  std::size_t max_matches = 1;
  std::size_t max_work = 4096;  // for each of the two indexes, in comparisons of short names
};

struct TopicMatches {
  std::vector<Ordinal> ordinals;
  std::optional<Ordinal> next;  // the next call's `from`; none: the search is complete
};

TopicMatches search_topics(const queue::RetainedTopics& topics, const TopicSearch& search);

}  // namespace warren::queue_group
