// The system's limits for a process: open files, file sizes, memory and threads.
#pragma once

#include <exception>

namespace slipstream {

// Changes two limits of the whole process:
//   - Raises the number of open files as far as allowed. A log in use holds up to eight: four of the active segment
//     (the .log, once more for direct writes, and two indexes), and four of the sealed segment used last. A flush opens
//     up to four more per segment, one per producer snapshot, and the directory.
//   - Makes a write beyond the largest file size fail. By default it would end the process.
void AdaptToProcessLimits();

// Lets malloc return the memory of large responses to the system. They vary in size, and would leave holes in the heap
// that no limit of memory counts. REQUIRES: no other thread runs yet.
void KeepResponsesOffHeap();

// Returns a message if the exception means that the system has refused memory or a thread, else nullptr.
const char* ExplainRefusal(const std::exception& error);
// Ends the process with that message and exit code 1 when an allocation fails, or no thread catches such an exception.
void EndOnUncaughtRefusal();

}  // namespace slipstream
