// Output files that may contain passwords or messages, and that other users must not read.
// Blocking: any thread.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace warren::ctl {

// Creates the file for its owner alone. An existing file that is open to all users is closed first;
// any other keeps its mode. An error is "cannot write PATH: why".
std::expected<void, std::string> write_private_file(const std::string& path,
                                                    std::string_view bytes);
// The same, but it changes no content. It shows early whether the file can be written.
std::expected<void, std::string> prepare_private_file(const std::string& path);

// If the shell has redirected standard output to a file, closes that in the same way if it can.
void make_output_private();

}  // namespace warren::ctl
