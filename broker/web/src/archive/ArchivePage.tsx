import { useLive } from "../api/hooks";
import { Card, Page } from "../components/Page";
import { Empty, Notice, Pending, State } from "../components/status";
import { Facts } from "../components/values";
import type { Column } from "../lists/columns";
import { Table } from "../lists/Table";
import { isAdministrator } from "../session/access";
import { counted, formatBytes, formatDuration } from "../text/format";
import { StartButton, StopButton } from "./actions";
import { type Archive, archivePath, durationText, type Gap, momentText } from "./model";
import { PausedLinksNotice } from "./pausedLinks";
import { VerificationCard, VerifyButton } from "./verification";

const gapColumns: Column<Gap>[] = [
  { label: "From", field: "from_ms", render: ({ from_ms }) => momentText(from_ms) },
  { label: "To", field: "to_ms", render: ({ to_ms }) => momentText(to_ms) },
  { label: "Length", field: "length", render: (gap) => formatDuration(gap.to_ms - gap.from_ms) },
];

function GapsCard({ gaps }: Archive) {
  if (gaps.length === 0) return null;
  return (
    <Card title="Gaps">
      <p class="card-body muted">Both ends of a gap can be restored, but no time between them.</p>
      <Table label="gaps" columns={gapColumns} rows={[...gaps].reverse()} identity={["from_ms"]} />
    </Card>
  );
}

function StatusCard(archive: Archive) {
  const { state, lag_ms, copying_groups: copying } = archive;
  return (
    <Card title="Status">
      {state === "off" ? (
        <Empty title="The archive is off">
          An administrator can start it, to copy every change to an S3 bucket or a shared folder.
        </Empty>
      ) : (
        <Facts
          values={{
            State: <State state={state} />,
            "Still copying": copying > 0 ? counted(copying, "Raft group") : undefined,
            URL: archive.url,
            "Oldest moment": momentText(archive.oldest_ms),
            "Newest moment": momentText(archive.newest_ms),
            Lag: lag_ms < 60_000 ? `${(lag_ms / 1000).toFixed(1)} s` : formatDuration(lag_ms),
            Keep: durationText(archive.keep_ms),
            Interval: durationText(archive.interval_ms),
            Written: `${formatBytes(archive.written_bytes)} in ${counted(archive.written_objects, "object")}`,
          }}
        />
      )}
    </Card>
  );
}

export function ArchivePage() {
  const { data, error } = useLive<Archive>(archivePath);
  const actions = data && isAdministrator() && (
    <>
      <StartButton {...data} />
      <VerifyButton {...data} />
      {data.state !== "off" && <StopButton />}
    </>
  );
  return (
    <Page
      title="Archive"
      summary="A continuous copy of the cluster, from which any moment can be restored."
      actions={actions}
    >
      <PausedLinksNotice archive={data} />
      {data?.problem && (
        <Notice tone={data.state === "halted" ? "critical" : "warning"}>{data.problem}</Notice>
      )}
      {data ? <StatusCard {...data} /> : <Pending error={error} />}
      {data && <GapsCard {...data} />}
      {isAdministrator() && <VerificationCard />}
    </Page>
  );
}
