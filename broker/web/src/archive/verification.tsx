// Checking that a moment can be restored. It runs on the node that serves the page.

import { api } from "../api/client";
import { useLive } from "../api/hooks";
import { Button } from "../components/Button";
import { Card } from "../components/Page";
import { State } from "../components/status";
import { notifyOutcome } from "../components/Toasts";
import { Facts } from "../components/values";
import { DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { TextField } from "../forms/fields";
import { counted, formatBytes, formatCount } from "../text/format";
import { type Archive, archivePath, type Gap, momentText, parseMoment } from "./model";

interface Verification {
  state: "running" | "passed" | "failed";
  url: string;
  error: string | null;
  moment_ms: number | null;
  cluster_name: string | null;
  gaps: Gap[];
  bytes: number;
  total_bytes: number;
  objects: number;
  total_objects: number;
}

const path = `${archivePath}/verification`;

function verify(form: FormValues) {
  const time = form.text("until").trim();
  return api.post(path, {
    url: form.text("url").trim(),
    until_ms: time ? parseMoment(time) : undefined,
  });
}

export function VerifyButton({ url }: Archive) {
  return (
    <DialogButton label="Verify">
      <FormDialog title="Verify archive" action={verify} success="The verification has started.">
        <p>This node downloads and checks every object that a restore needs. It changes nothing.</p>
        <TextField label="URL" name="url" required defaultValue={url ?? ""} />
        <TextField
          label="Until"
          name="until"
          hint="A time in UTC, such as 2027-01-05T09:30:00Z. Empty: the newest moment."
        />
      </FormDialog>
    </DialogButton>
  );
}

/** Shown once this node has begun a verification. */
export function VerificationCard() {
  const { data } = useLive<Verification>(path);
  if (!data) return null;
  const cancel = () => notifyOutcome(api.delete(path), "The verification is cancelled.");
  return (
    <Card
      title="Latest verification on this node"
      actions={data.state === "running" && <Button onClick={cancel}>Cancel verification</Button>}
    >
      <Facts
        values={{
          Result: <State state={data.state} />,
          Error: data.error ?? undefined,
          URL: data.url,
          Cluster: data.cluster_name,
          Moment: momentText(data.moment_ms),
          "Gaps before it": data.gaps.length || undefined,
          Checked: `${formatBytes(data.bytes)} of ${formatBytes(data.total_bytes)}, ${formatCount(data.objects)} of ${counted(data.total_objects, "object")}`,
        }}
      />
    </Card>
  );
}
