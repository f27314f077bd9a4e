// Writes a stack trace to standard error when the process crashes. It has only code addresses.
#pragma once

namespace warren::runtime {

// Call it once, before any thread starts. The process still ends by its signal.
void report_crashes();

}  // namespace warren::runtime
