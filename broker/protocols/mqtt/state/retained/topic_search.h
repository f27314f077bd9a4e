// Finds the messages of a retained store that match a topic filter, with bounded work for each
// call. Results are in the order of ordinals, so that their bodies are read in the order of the
// log, and any replica can continue a search. Pure.
#pragma once

#include <cstddef>
#include <string_view>

#include "broker/protocols/mqtt/state/retained/retained_topics.h"
#include "broker/queue/stream/stream_index.h"

namespace warren::mqtt {

struct TopicSearch {
  std::string_view filter;  // must be valid
  Ordinal from;
  Stamp now;  // expired messages are omitted
  std::size_t max_matches = 1;
  std::size_t max_work = 4096;  // for each of the two indexes, in comparisons of short names
};

queue::IndexMatches search_topics(const RetainedTopics& topics, const TopicSearch& search);

}  // namespace warren::mqtt
