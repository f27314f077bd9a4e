// The lines of warren.conf and rabbitmq.conf: "key = value", comments, quotes, include and $(NAME).
// It knows no key. Any thread.
#pragma once

#include "broker/config/config_files.h"
#include "broker/config/entry.h"

namespace warren::config {

// With those of the files that it includes. In RabbitMQ's files # begins a comment anywhere; in
// Warren's only behind a blank.
Entries read_lines(const ConfigFile& file, Origin origin, Report& report);

// Puts the value of the key NAME, or else of the variable, in the place of each $(NAME) of a file.
// An entry for which there is neither is reported and removed.
void substitute(Entries& entries, const Environment& environment, Report& report);

}  // namespace warren::config
