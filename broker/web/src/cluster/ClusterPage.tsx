import { api } from "../api/client";
import { useLive } from "../api/hooks";
import type { Paged } from "../api/types";
import { liveness } from "../api/updates";
import { QueueMovesCard } from "../balance/QueueMovesCard";
import { Card, Page } from "../components/Page";
import { Pending } from "../components/status";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { TextField } from "../forms/fields";
import { type Column, numberColumn } from "../lists/columns";
import { Table } from "../lists/Table";
import { isAdministrator } from "../session/access";
import { loadSession, session } from "../session/session";
import { counted, formatTime } from "../text/format";
import { GroupsCard } from "./GroupsCard";
import { groupTitle } from "./model";
import { ResetStatisticsButton } from "./NodeActions";
import { NodesCard } from "./NodesCard";

interface Election {
  group: number;
  time: number;
}

const electionColumns: Column<Election>[] = [
  { label: "Time", field: "time", render: ({ time }) => formatTime(time) },
  { label: "Group", field: "group", render: groupTitle },
  { label: "New leader", field: "leader" },
  numberColumn("Term", "term"),
];

function ElectionsCard() {
  const { data, error } = useLive<Paged<Election>>("warren/elections?page=1&page_size=12");
  return (
    <Card title="Recent elections">
      {data ? (
        <Table label="elections" columns={electionColumns} rows={data.items} />
      ) : (
        <Pending error={error} />
      )}
    </Card>
  );
}

function RenameButton() {
  const rename = (form: FormValues) =>
    api.put("cluster-name", { name: form.text("name") }).then(loadSession);
  return (
    <DialogButton label="Change name">
      <FormDialog title="Change cluster name" action={rename} success="Cluster renamed.">
        <TextField label="Name" name="name" required defaultValue={session.value?.cluster_name} />
      </FormDialog>
    </DialogButton>
  );
}

export function ClusterPage() {
  const running = liveness.value.filter((node) => node.running).length;
  return (
    <Page
      title="Cluster"
      summary={running > 0 && `${running} of ${counted(liveness.value.length, "node")} running`}
      actions={
        isAdministrator() && (
          <>
            <RenameButton />
            <ResetStatisticsButton />
          </>
        )
      }
    >
      <NodesCard withActions={isAdministrator()} />
      {isAdministrator() && <QueueMovesCard />}
      <GroupsCard />
      <ElectionsCard />
    </Page>
  );
}
