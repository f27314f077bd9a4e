#include "broker/ctl/option_help.h"

#include "broker/config/plugins/all_plugins.h"

namespace warren::ctl {

namespace {

struct OptionHelp {
  std::string_view option;
  std::string_view text;
  std::string_view command = {};  // empty: every command that has the option
};

constexpr char only_for_compatibility[] = "Ignored; accepted for compatibility with RabbitMQ";

// The first matching row is used, so a row for one command must precede a general row.
constexpr OptionHelp option_helps[] = {
    {"--abandon", "Give up an unfinished restore and unlock its topics; repeat its other options"},
    {"--across-all-vhosts", "Check the queues of all virtual hosts"},
    {"--address", "Connect to this host instead of the node's own address"},
    {"--address-family", "The kind of addresses to look up (default: IPv4)"},
    {"--all", "Reset the counters of all nodes", "reset_stats_db"},
    {"--all", "Select the plugins that are always active", "enable"},
    {"--all", "Select all built-in plugins", "disable"},
    {"--all", "Include the transactional ids without an open transaction",
     "list_kafka_transactions"},
    {"--all", "Clear all retained messages of the virtual host", "clear_retained_messages"},
    {"--all", "List both offsets and publishers (default)", "list_stream_tracking"},
    {"--all", "List all commands, and the options that they all accept", "help"},
    {"--all", only_for_compatibility},
    {"--allow-degraded",
     "Accept that messages lose properties, their exchange or their time, that retained ones are "
     "not copied, and that the limits of a stream or a drop-head queue remove some"},
    {"--allow-loss",
     "Accept that records of a Kafka source are lost, which --allow-degraded does not accept"},
    {"--append", "Add the messages even to queues that already hold some"},
    {"--apply-to", "all (default), exchanges, queues, classic_queues, quorum_queues or streams"},
    {"--backup", "Check only this backup (default: all)", "verify_backup"},
    {"--backup",
     "The name of the backup in FOLDER (default for a restore: this cluster's newest complete "
     "one)"},
    {"--binding-keys", "Create one partition for each of these keys, instead of numbered ones"},
    {"--by-source", "Lists nothing, because logins are not counted by source address"},
    {"--cancel", "End the verification that runs on the node", "verify_archive"},
    {"--cancel", "Keep nodes in the cluster that have not finished leaving"},
    {"--client", "The user name in the client certificate (default: client)"},
    {"--days", "How many days the certificates are valid (default: 820)"},
    {"--default-queue-type", "The type of queues declared without one: classic, quorum or stream"},
    {"--description", "A description of the virtual host"},
    {"--directory", "Where the files are written (default: certificates)"},
    {"--disc", "Store the data on disk, as every node does"},
    {"--drain", "Drain and revive each node in turn, as for maintenance"},
    {"--dry-run", "Check the backup's files and the cluster, and change nothing", "restore"},
    {"--dry-run", "Show what the command would do, and change nothing"},
    {"--duration",
     "How many seconds each fault lasts (default: 10), or how long to watch (default: until "
     "interrupted, at most a day)",
     "failover_test"},
    {"--duration", "Stop after N seconds (default: run until interrupted)"},
    {"--enabled", "List only active plugins"},
    {"--errors-only", "Do not print the result table"},
    {"--experimental", only_for_compatibility},
    {"--fault-command", "A shell command that causes a fault; it is run for each node in turn"},
    {"--follow", "Wait for new records until interrupted", "read_kafka_records"},
    {"--force", "Start even if the destination seems to lack space", "move_from"},
    {"--force", only_for_compatibility},
    {"--format", "The file format; only json is supported"},
    {"--from",
     "earliest, latest, an offset, an age such as 1h, or a time such as 2030-01-31T12:00:00Z "
     "(default: earliest, or latest with --follow)",
     "read_kafka_records"},
    {"--global", "Close the node's connections in all virtual hosts", "close_all_connections"},
    {"--global", "List the limits of all users", "list_user_limits"},
    {"--global", "List the limits of all virtual hosts", "list_vhost_limits"},
    {"--grace",
     "Finish once the source has had no clients and no new messages for N seconds (default: 6)"},
    {"--header", "A header of the records; repeat it for several", "produce_kafka_records"},
    {"--header", "Only records with this header, given as NAME or NAME=VALUE",
     "read_kafka_records"},
    {"--header", "Only messages with this header, given as NAME or NAME=VALUE"},
    {"--heal-command",
     "A shell command that ends the fault; it is also run after Ctrl-C or an error"},
    {"--heartbeat", "Clients leave a node that is silent for N seconds (default: 5)"},
    {"--http",
     "The source's HTTP API, as http[s]://[USER:PASSWORD@]HOST:PORT[/PREFIX] (default: the host "
     "and "
     "login of URI, and its port plus 10000)"},
    {"--idempotent", "Succeed if the node is already stopped"},
    {"--if-empty", "Delete the queue only if it has no messages"},
    {"--if-unused", "Delete the queue only if it has no consumers"},
    {"--ignore", "Accept the findings with these names"},
    {"--implicitly-enabled", "List only active plugins"},
    {"--initial-cluster-size", only_for_compatibility},
    {"--interval",
     "The time between two moments, from 100ms to 60s (default for a new archive: 1s)"},
    {"--install-directory",
     "Where a node will have its files, for the paths in tls.conf (default: where they are "
     "written)"},
    {"--json", "Each VALUE or line is a whole record, as read_kafka_records prints it in JSON",
     "produce_kafka_records"},
    {"--keep", "How far back a restore can go, at least 10s (default for a new archive: 7d)",
     "start_archive"},
    {"--keep", "Afterwards, delete all but the newest N backups of this cluster"},
    {"--keep-old", "Also accept the old password for this long, such as 10m or 7d"},
    {"--key", "The key of the records", "produce_kafka_records"},
    {"--key", "Only records with this key", "read_kafka_records"},
    {"--key", "Only messages with this message id, correlation id, routing key or x-message-key"},
    {"--leader-locator", "Where the partitions are led: balanced (the default) or client-local"},
    {"--limit", "Show at most N messages (default: 1000)", "search_queue"},
    {"--limit", "Show at most N messages (default: 1000)", "list_delayed_messages"},
    {"--limit", "Stop after N records", "read_kafka_records"},
    {"--limit", "Close at most N connections"},
    {"--list-commands", "Print only the names of the commands"},
    {"--list-targets", "Show where the messages would go, and send nothing"},
    {"--local", "List only queues whose leader is on this node", "list_queues"},
    {"--local", only_for_compatibility},
    {"--max-age", "The retention time of each partition, such as 7D"},
    {"--max-length-bytes", "The maximum size of each partition, such as 20GB"},
    {"--consume", "Topics to consume from"},
    {"--group", "Consumer groups to join and to commit offsets in"},
    {"--produce", "Topics to produce to"},
    {"--transactional-id", "Transactional ids to use"},
    {"--members", "Show the group's members and their assignments instead"},
    {"--max-pause", "Fail if confirms or deliveries pause for longer, such as 0.5 or 500ms"},
    {"--membership", "voter or promotable: in both cases, a new replica votes once it is in sync"},
    {"--minimal", "Print only the names"},
    {"--move-queues", "Also move queues to other Raft groups, if moving leaders is not enough"},
    {"--mqtt",
     "The source's MQTT listener, as mqtt[s]://[USER:PASSWORD@]HOST:PORT (default: the host and "
     "login of URI, and the port that the source lists)"},
    {"--no-wait",
     "Finish once the existing messages are migrated, without waiting for the clients to leave the "
     "source"},
    {"--number", "The number of lines (default: 50)"},
    {"--object-type", "Whether NAME is a queue (default) or an exchange"},
    {"--offline", "List only queues whose leader is unavailable", "list_queues"},
    {"--offline", "List only sessions without a connection", "list_mqtt_sessions"},
    {"--offline", "Refused: removing a node needs a quorum. See force_recovery",
     "forget_cluster_node"},
    {"--offline", "Do not contact the node"},
    {"--offset", "List only the offsets of consumers"},
    {"--online", "List only queues whose leader is available", "list_queues"},
    {"--online", "List only sessions with a connection", "list_mqtt_sessions"},
    {"--online", "Fail if the node is unreachable"},
    {"--only-down", "List only links that are neither running nor starting"},
    {"--opt-in", only_for_compatibility},
    {"--partition", "Write to this partition", "produce_kafka_records"},
    {"--partition", "Only this partition of the topic (default: all)"},
    {"--partitions", "The number of partitions (default: the setting kafka.default_partitions)",
     "create_kafka_topic"},
    {"--partitions", "The number of partitions (default: 3)"},
    {"--pattern", "Print only events whose names match this regular expression"},
    {"--payload", "Also show the first 1,024 bytes of each payload"},
    {"--per-connection-delay", "Wait N milliseconds between connections"},
    {"--pid", "Accepted instead of PID_FILE; the value is ignored"},
    {"--plan", "Only show what would move"},
    {"--pre-hashed-password", "PASSWORD is a hash, as printed by hash_password"},
    {"--preferred-leader-node", "Make this node the leader of the stream's Raft group"},
    {"--prefetch", "The prefetch count of each consumer (default: 100)"},
    {"--priority", "If several policies match, the highest priority wins (default: 0)"},
    {"--protected-from-deletion",
     "Protect the virtual host from deletion; with =false, remove the protection"},
    {"--queue", "Restore only this queue or stream", "restore"},
    {"--queue-pattern", "Select only queues whose names match this regular expression"},
    {"--queue-timeout", only_for_compatibility},
    {"--ram", "Refused: every node stores its data on disk"},
    {"--rate", "The messages per second of each publisher (default: 100)"},
    {"--read-as",
     "Read each message only once, over amqp091 or amqp10. This is faster, but converts the "
     "messages of other protocols"},
    {"--reference", "The consumer's name, in RabbitMQ's syntax; use it with --stream",
     "reset_offset"},
    {"--reference", "The name of the consumer group"},
    {"--report", "Write the result to this file, as one HTML page with charts"},
    {"--retained-topics",
     "A file with one MQTT topic on each line, whose retained messages are also migrated"},
    {"--rounds", "The number of faults (default: one for each node)"},
    {"--routing-keys", "Another name for --binding-keys"},
    {"--save-to",
     "The folder for messages that neither broker can take (default: ~/.local/state/warren-move)"},
    {"--settings", "Show the topic's settings instead"},
    {"--settle",
     "How many seconds the cluster must be healthy before each fault (default: 2, or 10 without "
     "the HTTP API)"},
    {"--share", "The percentage of the time spent copying while clients are active (default: 10)"},
    {"--prune", "Remove the permissions, limits and policies that the file does not have"},
    {"--skip-if-unchanged", only_for_compatibility},
    {"--state", "Only messages that are ready, unacknowledged or delayed"},
    {"--stream", "The stream, in RabbitMQ's syntax; with --reference, the offset is reset to first",
     "reset_offset"},
    {"--stream", "The stream of the consumer group"},
    {"--stream-max-segment-size-bytes", "Sets x-stream-max-segment-size-bytes on each partition"},
    {"--stream-port",
     "RabbitMQ's port for the stream protocol, at the host of its AMQP address (default: the one "
     "that it lists)"},
    {"--tags", "The tags of the virtual host, separated by commas"},
    {"--source-password-file", "A file with the password of the user in URI"},
    {"--text", "Only records with this text in the key, the value or a header's value",
     "read_kafka_records"},
    {"--text", "Only messages whose body contains this text; case matters"},
    {"--to",
     "The destination's AMQP address, as amqp[s]://HOST:PORT, if it differs from the one that its "
     "HTTP API reports"},
    {"--to-queue", "Restore the queue under this name"},
    {"--to-vhost", "Restore into this virtual host"},
    {"--tombstone", "Write one record without a value, which deletes its key in a compacted topic"},
    {"--topic", "Restore only this topic, with its settings and its groups' offsets", "restore"},
    {"--topic", "Only this topic (default: all in which the group has offsets)"},
    {"--topics", "Migrate only the Kafka topics whose names match this regular expression"},
    {"--tracking", "Show the stored offsets and the publishers' sequences instead"},
    {"--unit", "days, weeks (default), months or years", "check_certificate_expiration"},
    {"--unit", "The unit in which sizes are shown"},
    {"--by-user", "List users instead of virtual hosts"},
    {"--merge", "Keep the other limits of the virtual host"},
    {"--sort", "Sort by this column, with the highest value first", "list_usage"},
    {"--until", "Verify the last moment at or before this time (default: the newest)"},
    {"--used", "List only features that are in use"},
    {"--user", "List the limits of this user only"},
    {"--value-file", "Write one record with the bytes of this file, or of standard input for -"},
    {"--verbose", "List all commands with their arguments and options", "help"},
    {"--verbose", only_for_compatibility},
    {"--vhost-pattern", "Select only virtual hosts whose names match this regular expression"},
    {"--wait", "Wait until the queue has moved (default); --no-wait returns at once", "move_queue"},
    {"--wait", "Wait until the process has ended (default); --no-wait returns at once"},
    {"--within", "The length of the period, in --unit (default: 4)"},
    {"--window", "The maximum number of messages or batches in transit per queue (default: 1000)"},
    {"--writer", "List only the sequences of named publishers"},
};

}  // namespace

std::string_view option_help(std::string_view command, std::string_view option) {
  for (const config::Plugin* plugin : config::all_plugins)
    if (option == "--verbose" && !command.empty() && command == plugin->connections.command)
      return "Show all columns";
  if (option == "--verbose" && command.starts_with("list_stream_")) return "Show all columns";
  for (const OptionHelp& row : option_helps)
    if (row.option == option && (row.command.empty() || row.command == command)) return row.text;
  return {};
}

bool is_ignored_option(std::string_view command, std::string_view option) {
  return option_help(command, option) == std::string_view(only_for_compatibility);
}

}  // namespace warren::ctl
