// The settings of the log.
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

Rows log_rows() {
  constexpr const char* levels = "debug|info|warning|error|critical|none";
  return {
      {"log.console", Unit::flag, &S::log_console, "Whether to log to standard error"},
      {"log.console.level", Unit::choice, &S::log_level,
       "The lowest level that is logged to standard error", 0, any, levels},
      {"log.file", Unit::text, &S::log_file,
       "The log file. If it is moved away, a new one is created. If empty or false, no file is "
       "written"},
      {"log.dir", Unit::text, &S::log_dir,
       "The directory of log.file, if that is only a file name. If log.file is unset, the file in "
       "this directory is named after the node"},
      {"log.file.level", Unit::choice, &S::log_file_level,
       "The lowest level that is logged to the file", 0, any, levels},
  };
}

}  // namespace warren::config::tables
