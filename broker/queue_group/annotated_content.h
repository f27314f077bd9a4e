// Converts the annotations of a `modified` outcome (AMQP 1.0 §3.4.5) to the form that a group
// stores, and merges them into a message that leaves the group. Pure: any thread.
#pragma once

#include <string>
#include <string_view>

#include "broker/base/result.h"
#include "broker/queue/content.h"

namespace warren::queue_group {

// As service::annotations_of().
Result<std::string> read_annotations(std::string_view map);

// Adds them to the headers, and to the native slice if there is one. The body is not copied.
void annotate(queue::Content& content, std::string_view annotations);

}  // namespace warren::queue_group
