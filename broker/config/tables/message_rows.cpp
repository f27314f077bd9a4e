// The settings of message interceptors and static shovels.
#include "broker/config/tables/rows.h"

namespace warren::config::tables {

Rows message_rows() {
  return {
      {"message_interceptors.incoming.set_header_timestamp.overwrite", Unit::choice,
       &S::timestamp_overwrite,
       "If set, each published message gets the header timestamp_in_ms and the property timestamp. "
       "With false, the publisher's own values are kept",
       0, any, "true|false"},
      {"message_interceptors.incoming.set_header_routing_node.overwrite", Unit::choice,
       &S::routing_node_overwrite,
       "If set, each published message gets the header x-routed-by with this node's name. With "
       "false, the publisher's own value is kept",
       0, any, "true|false"},
      {"message_interceptors.outgoing.timestamp.enabled", Unit::flag, &S::stamps_sent_time,
       "Whether each delivery gets the header x-opt-rabbitmq-sent-time"},
      {"rabbitmq_shovel.shovels.$name", Unit::text, Assign([](S& s, Text name, Text term) {
         s.static_shovels[std::string(name)] = term;
         return std::string();
       }),
       "A static shovel, as the Erlang list that defines it in advanced.config"},
  };
}

}  // namespace warren::config::tables
