import type { VNode } from "preact";
import { useState } from "preact/hooks";
import { api } from "../api/client";
import type { InVhost } from "../api/types";
import { Notice } from "../components/status";
import { exchangePath, routingHref } from "../exchanges/model";
import { FormDialog } from "../forms/dialogs";
import type { FormValues } from "../forms/FormValues";
import { Field, SelectField, TextField } from "../forms/fields";
import { type Suggestion, TableField } from "../forms/TableField";
import { Name } from "../text/untrusted";
import { reloadMessages } from "./useMessages";

const propertyKeys: Suggestion[] = [
  ["content_type", "String", "application/json"],
  ["content_encoding", "String"],
  ["message_id", "String"],
  ["correlation_id", "String"],
  ["reply_to", "String"],
  ["expiration", "String", "Milliseconds"],
  ["priority", "Number"],
  ["timestamp", "Number", "Seconds since 1970"],
  ["type", "String"],
  ["user_id", "String"],
  ["app_id", "String"],
];

/** With `queue`, that name is the routing key. The dialog stays open for further messages. */
export function PublishDialog({ exchange, queue }: { exchange: InVhost; queue?: string }) {
  const [outcome, setOutcome] = useState<VNode>();

  async function publish(form: FormValues) {
    setOutcome(undefined);
    const key = queue ?? form.text("key");
    const headers = form.table("headers");
    const { routed } = await api.post<{ routed: boolean }>(`${exchangePath(exchange)}/publish`, {
      routing_key: key,
      payload: form.text("payload"),
      payload_encoding: form.text("encoding"),
      properties: {
        delivery_mode: Number(form.text("mode")),
        headers,
        ...form.table("properties"),
      },
    });
    reloadMessages();
    setOutcome(
      routed ? (
        <Notice tone="good">Message published.</Notice>
      ) : (
        <Notice tone="warning">
          <p>
            Message published, but not routed to any queue.{" "}
            <a href={routingHref(exchange, key, headers)}>See why</a>
          </p>
        </Notice>
      ),
    );
  }

  return (
    <FormDialog title="Publish message" action={publish} outcome={outcome}>
      {queue === undefined ? (
        <TextField label="Routing key" name="key" />
      ) : (
        <p>
          The message goes to <Name>{queue}</Name> through the default exchange.
        </p>
      )}
      <Field label="Payload" name="payload">
        {(control) => <textarea {...control} rows={6} spellcheck={false} />}
      </Field>
      <div class="field-row">
        <SelectField
          label="Payload encoding"
          name="encoding"
          options={{ string: "String", base64: "Base64" }}
        />
        <SelectField
          label="Delivery mode"
          name="mode"
          options={{ 1: "1 - Non-persistent", 2: "2 - Persistent" }}
          initial="2"
        />
      </div>
      <TableField label="Headers" name="headers" />
      <TableField label="Properties" name="properties" suggestions={propertyKeys} />
    </FormDialog>
  );
}
