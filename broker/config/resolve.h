// From entries as people and RabbitMQ write them to entries of Warren's table: one for each key
// that counts, with its value in Warren's words. Pure: any thread.
#pragma once

#include "broker/config/entry.h"

namespace warren::config {

// Reports what is passed over or refused by a rule (rules.h). An unknown key stays.
Entries resolve(const Entries& written, Report& report);

}  // namespace warren::config
