// Writes a stack trace to standard error when the process crashes. It has only code addresses.
#pragma once

namespace warren::runtime {

// Call it once, before any thread starts. The process still ends by its signal.
void report_crashes();
// Lets the calling thread report an overflow of its stack.
void reserve_crash_stack();
// `note` runs in the signal handler, on the thread that has crashed. It does not run for a signal
// from another process, a failed read of the program, or a lack of memory.
void on_crash_by_bug(void (*note)());

}  // namespace warren::runtime
