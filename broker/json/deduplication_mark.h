// A deduplicating queue without x-cache-size and x-cache-ttl remembers 10,000 keys below feature
// level 6, and from then on only those of its messages. The same arguments thus have two meanings
// in Warren's definitions files, and a member of the queue's entry tells them apart. Pure.
#pragma once

#include <boost/json/object.hpp>

namespace warren::json_util {

// Does nothing for other queues, or if the entry has the member already.
void mark_deduplication(boost::json::object& queue, bool keys_end_with_messages);

// Adds x-cache-size if the queue had 10,000 keys. Warren's files lack the member below level 6.
void keep_cache_size(boost::json::object& queue, bool is_from_warren);

}  // namespace warren::json_util
