// Starting, changing and stopping the archive. For administrators.

import { api } from "../api/client";
import { Notice } from "../components/status";
import { ConfirmButton, DialogButton, FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { TextField } from "../forms/fields";
import { type Archive, archivePath, durationText, parseDuration } from "./model";

const save = (form: FormValues) =>
  api.put(archivePath, {
    url: form.text("url").trim(),
    keep_ms: parseDuration(form.text("keep").trim()),
    interval_ms: parseDuration(form.text("interval").trim()),
  });

export function StartButton({ state, url, keep_ms, interval_ms }: Archive) {
  const isOff = state === "off";
  const verb = isOff ? "Start" : state === "halted" ? "Restart" : "Change";
  return (
    <DialogButton label={`${verb} archive`} kind={verb === "Change" ? undefined : "primary"}>
      <FormDialog title={`${verb} archive`} action={save} success="Archive settings saved.">
        <TextField
          label="URL"
          name="url"
          required
          defaultValue={url ?? ""}
          hint="s3://bucket/prefix, or file:/folder for a folder that all nodes share."
        />
        <TextField
          label="Keep"
          name="keep"
          required
          defaultValue={isOff ? "7d" : durationText(keep_ms)}
          hint="How far back a restore can go. Older moments are deleted."
        />
        <TextField
          label="Interval"
          name="interval"
          required
          defaultValue={isOff ? "1s" : durationText(interval_ms)}
          hint="The time between two moments, from 100ms to 60s."
        />
        <Notice tone="warning">
          The archive holds all messages, also consumed ones, and the password hashes. Restrict the
          access to it.
        </Notice>
      </FormDialog>
    </DialogButton>
  );
}

export function StopButton() {
  return (
    <ConfirmButton
      title="Stop archive"
      action={() => api.delete(archivePath)}
      success="Archive stopped."
    >
      Later changes cannot be restored. What has been archived stays in the bucket, and is no longer
      pruned.
    </ConfirmButton>
  );
}
