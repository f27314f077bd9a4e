// The settings of the log and of the event exchange.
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
      {"log.exchange", Unit::flag, &S::log_exchange,
       "Whether to publish this node's log to the exchange amq.rabbitmq.log in default_vhost"},
      {"log.exchange.level", Unit::choice, &S::log_exchange_level,
       "The lowest level that is published to amq.rabbitmq.log", 0, any, levels},
      {"event_exchange.enabled", Unit::flag, &S::event_exchange,
       "Whether to declare amq.rabbitmq.event, to which all nodes then publish their events. The "
       "plugin rabbitmq_event_exchange in enabled_plugins also sets this"},
      {"event_exchange.vhost", Unit::text, &S::event_exchange_vhost,
       "The vhost of amq.rabbitmq.event, which must be the same on all nodes. If empty, it is "
       "default_vhost"},
  };
}

}  // namespace warren::config::tables
