// The settings of the node and its AMQP listeners.
#include <fmt/format.h>

#include "broker/config/tables/rows.h"

namespace warren::config::tables {

namespace {

std::string assign_amqp_listener(S& s, Text name, Text value) {
  auto endpoint = parse_listener(value);
  if (!endpoint) return endpoint.error();
  s.amqp_listeners[std::string(name)] = *std::move(endpoint);
  s.amqp_listeners_off = false;
  return {};
}

std::string assign_unix_listener(S& s, Text name, Text value) {
  constexpr std::size_t longest = 107;  // that the system takes
  if (!value.starts_with('/') || value.size() > longest)
    return fmt::format("'{}' is not an absolute path of at most {} bytes", value, longest);
  s.unix_listeners[std::string(name)] = value;
  return {};
}

std::string assign_node_name(S& s, Text, Text value) {
  if (!is_node_name(value)) {
    return fmt::format("'{}' is not a node name: name@host, such as warren@localhost", value);
  }
  s.node_name = value;
  return {};
}

std::string only_none(Text value) {
  return lower(value) == "none"
             ? ""
             : fmt::format("'{}' is not allowed here: the only value is none", value);
}

Assign tag_into(std::map<std::string, std::string> S::* tags) {
  return [tags](S& s, Text name, Text value) {
    (s.*tags)[std::string(name)] = value;
    return std::string();
  };
}

}  // namespace

Rows node_rows() {
  return {
      {"node.name", Unit::text, Assign(assign_node_name),
       "The node's name, as name@host. It must not change, and must match the node's entry in "
       "cluster_formation.classic_config.nodes, if it has one",
       0, any, "", "warren@<host name>"},
      {"data_dir", Unit::text, &S::data_dir,
       "The directory for all data that must survive a restart"},
      {"warren.reactors", Unit::none, &S::reactors,
       "The number of threads for connections and Raft groups. 0 means one per core, up to 8, or "
       "one thread with two cores. A CPU limit of the container or service counts as that many "
       "cores, rounded up",
       0, 64},
      {"warren.reader_threads", Unit::none, &S::reader_threads,
       "The most threads that read old messages from the disk at once. A node always has two, and "
       "starts the others when reads wait for the disk. 0 means four per reactor, from 16 to 32",
       0, 256},
      {"warren.ignore_rabbitmq_data", Unit::flag, &S::ignore_rabbitmq_data,
       "Whether a new node in the container image starts empty on a volume that contains "
       "RabbitMQ's data. Otherwise it refuses to start"},
      {"listeners.tcp.$name", Unit::port, Assign(assign_amqp_listener),
       "The port or address:port of an AMQP listener without TLS. localhost means 127.0.0.1 and "
       "::1",
       0, any, "", "5672"},
      {"listeners.tcp", Unit::text, Assign([](S& s, Text, Text value) {
         s.amqp_listeners.clear();
         s.amqp_listeners_off = true;
         return only_none(value);
       }),
       "Set to none to disable all AMQP listeners on TCP", 0, any, "", ""},
      {"listeners.unix.$name", Unit::text, Assign(assign_unix_listener),
       "The path of a Unix socket for AMQP clients on the same machine", 0, any, "", ""},
      {"tcp_listen_options.backlog", Unit::none, &S::listen_backlog,
       "The maximum number of AMQP connections waiting to be accepted", 1, 65535},
      {"pid_file", Unit::text, &S::pid_file,
       "The file in which the node writes its process id. If empty, no file is written"},
      {std::string(rabbitmq_folder_key), Unit::text, &S::rabbitmq_folder,
       "A directory of RabbitMQ configuration files, read after warren.conf: rabbitmq.conf, "
       "conf.d, advanced.config, enabled_plugins and rabbitmq-env.conf. A node that is started "
       "without any file or setting reads /etc/rabbitmq"},
  };
}

Rows tag_rows() {
  return {
      {"node_tags.$name", Unit::text, tag_into(&S::node_tags),
       "A tag of this node, shown in the HTTP API's overview and by warrenctl status"},
      {"cluster_tags.$name", Unit::text, tag_into(&S::cluster_tags),
       "A tag of the cluster, shown in the HTTP API's overview and by warrenctl cluster_status"},
  };
}

}  // namespace warren::config::tables
