// The TLS and AMQP 1.0 details of listed connections. They have their own queries, because released
// nodes cannot read a longer connection row. Any thread.
#pragma once

#include "broker/inspect/inspector.h"

namespace warren {

class ScatterGather;

// Returns a callback that adds the details to the rows, and passes them to `done`.
inspect::Done<inspect::Connection> adding_details(ScatterGather& gather,
                                                  const inspect::Scope& scope,
                                                  inspect::Done<inspect::Connection> done);

}  // namespace warren
