import { useLive } from "../api/hooks";
import type { InVhost } from "../api/types";
import { QueueLink } from "../components/links";
import { Card } from "../components/Page";
import { type Column, vhostColumn } from "../lists/columns";
import { Table } from "../lists/Table";
import { CancelMoveButton, type Move, MoveProgress } from "./moves";

type Row = Move & InVhost;

const columns: Column<Row>[] = [
  { label: "Queue", field: "name", render: (row) => <QueueLink {...row} /> },
  vhostColumn,
  { label: "From", field: "group", render: (row) => `Group ${row.group}` },
  { label: "To", field: "target_group", render: (row) => `Group ${row.target_group}` },
  { label: "Progress", field: "state", render: (row) => <MoveProgress move={row} /> },
];

/** Shown only while queues are moving. */
export function QueueMovesCard() {
  const moves = useLive<Row[]>("queue-moves").data;
  if (!moves?.length) return null;
  return (
    <Card title="Moving queues">
      <Table
        label="moving queues"
        columns={columns}
        rows={moves}
        identity={["vhost", "name"]}
        rowActions={(row) => <CancelMoveButton queue={row} move={row} />}
      />
    </Card>
  );
}
