// Parses the syntax of warren.conf and rabbitmq.conf: "key = value", comments, quotes, include and
// $(NAME). It does not interpret keys. Any thread.
#pragma once

#include "broker/config/entry.h"
#include "broker/config/sources/config_files.h"

namespace warren::config {

// The result includes the entries of included files. In RabbitMQ's files # starts a comment
// anywhere; in Warren's files only after whitespace.
Entries read_lines(const ConfigFile& file, Origin origin, Report& report);

// Replaces each $(NAME) in entries from files with the value of the key NAME, or else of the
// environment variable. If neither exists, the entry is reported and removed.
// With `is_needed`, other entries that cannot be expanded are dropped without a problem.
void substitute(Entries& entries, const Environment& environment, Report& report,
                bool (*is_needed)(const Entry&) = nullptr);

}  // namespace warren::config
