#!/bin/sh
# Starts the archive, or changes its options. It never restarts a halted one: a release on cloned
# volumes would then write into the archive of the original.
#
# ARCHIVE_URL, ARCHIVE_KEEP, ARCHIVE_INTERVAL: the chart's values. The last two may be empty.
# SERVER_NAME: the name in the nodes' certificate, or unset for plain HTTP.
# WARREN_NODE, WARREN_USER, WARREN_PASSWORD: the first pod, and an administrator.
set -eu

ctl() { warrenctl ${SERVER_NAME:+--server-name "$SERVER_NAME"} "$@"; }

# Arguments: the name of a line of the status, and its value. An empty value matches.
shows() { [ -z "$2" ] || printf '%s\n' "$status" | grep -Fqx "$1: $2"; }

read_status() {
    status=$(ctl archive_status)
    shows State halted || return 0
    echo "Not starting the archive: it is halted, because the volumes were restored or cloned." \
        "If the original cluster still exists, first give this release another archive.url." \
        "Then run 'warrenctl start_archive' with that value in a pod." >&2
    exit 1
}

ctl --timeout 600 await_startup
read_status
if shows URL "$ARCHIVE_URL" && shows Keep "$ARCHIVE_KEEP" && shows Interval "$ARCHIVE_INTERVAL"; then
    echo "The archive at $ARCHIVE_URL needs no change."
    exit 0
fi

# A clone halts when it first reads the archive, and start_archive would undo that. Until then, its
# status counts no objects.
while printf '%s\n' "$status" | grep -q '^Written: .* in 0 objects$'; do
    echo "Waiting until the cluster has read its archive. 'warrenctl archive_status' shows why."
    sleep 2
    read_status
done
ctl start_archive "$ARCHIVE_URL" ${ARCHIVE_KEEP:+--keep "$ARCHIVE_KEEP"} \
    ${ARCHIVE_INTERVAL:+--interval "$ARCHIVE_INTERVAL"}
