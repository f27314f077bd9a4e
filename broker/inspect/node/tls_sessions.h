// The TLS details of listed connections. They have their own query, because released nodes cannot
// read a longer connection row. Any thread.
#pragma once

#include "broker/inspect/inspector.h"

namespace warren {

class ScatterGather;

// Returns a callback that adds the details to the rows, and passes them to `done`.
inspect::Done<inspect::Connection> adding_tls_sessions(ScatterGather& gather,
                                                       inspect::Done<inspect::Connection> done);

}  // namespace warren
