import { useState } from "preact/hooks";
import { fetchApi } from "../api/client";
import type { InVhost } from "../api/types";
import { currentView, withQuery } from "../browser/location";
import { saveFile } from "../browser/saveFile";
import { Button } from "../components/Button";
import { Icon } from "../components/Icon";
import { Badge } from "../components/status";
import { notifyFailure } from "../components/Toasts";
import { Code, Facts } from "../components/values";
import { Payload, previewOf } from "../messages/MessageView";
import type { Content } from "../messages/model";
import { counted, formatBytes, formatTime } from "../text/format";
import { asText, Name } from "../text/untrusted";
import { topicPath } from "./model";
import type { KafkaRecord } from "./useRecords";

interface Props {
  topic: InVhost;
  record: KafkaRecord;
}

const nothing = <em class="muted">null</em>;

function Inline({ content, whole }: { content: Content | null; whole?: boolean }) {
  if (!content) return nothing;
  return (
    <>
      {content.payload_encoding === "base64" && <Badge>base64</Badge>}{" "}
      <Code>{whole ? content.payload : previewOf(content)}</Code>{" "}
      {whole && content.truncated && <Badge tone="warning">truncated</Badge>}
    </>
  );
}

/** Names may repeat. */
function Headers({ headers, header_count: count }: KafkaRecord) {
  return (
    <>
      <strong>Headers</strong>
      {headers.length > 0 && (
        <dl class="facts">
          {headers.map(({ name, value }, index) => (
            <div key={index}>
              <dt>
                <Name>{name}</Name>
              </dt>
              <dd>
                <Inline whole content={value} />
              </dd>
            </div>
          ))}
        </dl>
      )}
      {count === 0 && <p class="muted">None.</p>}
      {count > headers.length && (
        <p class="muted">Not shown: {counted(count - headers.length, "further header")}.</p>
      )}
    </>
  );
}

function Details({ topic, record }: Props) {
  const { partition, offset, timestamp, key, value } = record;
  const place = { tab: "records", start: "offset", partition, offset };
  async function download() {
    const response = await fetchApi(`${topicPath(topic)}/values/${partition}/${offset}`);
    saveFile(`${topic.name}-${partition}-${offset}.bin`, await response.blob());
  }
  return (
    <div class="columns">
      {value ? (
        <Payload label="Value" content={value} />
      ) : (
        <div class="field">
          <strong>Value</strong>
          <p class="muted">The value is null. In a compacted topic, that deletes the key.</p>
        </div>
      )}
      <div class="field">
        <strong>Record</strong>
        <Facts
          values={{
            Key: <Inline whole content={key} />,
            "Time in UTC": new Date(Number(timestamp ?? Number.NaN)).toJSON(),
            Timestamp: timestamp === null ? null : asText(timestamp),
          }}
        />
        <Headers {...record} />
        <div class="row">
          {value && <Button onClick={() => download().catch(notifyFailure)}>Download value</Button>}
          <a class="button" href={withQuery(`#${currentView.value.path}`, place)}>
            Read from here
          </a>
        </div>
      </div>
    </div>
  );
}

export const recordHeadings = (
  <div class="record-line record-headings" aria-hidden="true">
    {["", "Time", "Partition", "Offset", "Key", "Value", "Size"].map((label) => (
      <span key={label}>{label}</span>
    ))}
  </div>
);

/** One line, which expands to the whole record. */
export function RecordView({ topic, record }: Props) {
  const [open, setOpen] = useState(false);
  return (
    <details class="message" open={open} onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary class="record-line">
        <Icon name="next" />
        <span>{formatTime(record.timestamp ?? undefined)}</span>
        <span data-label="partition">{record.partition}</span>
        <span data-label="offset">{asText(record.offset)}</span>
        <span class="record-key">
          <Inline content={record.key} />
        </span>
        <span class="preview">
          {record.value ? (
            <Inline content={record.value} />
          ) : (
            <Badge tone="warning">tombstone</Badge>
          )}
        </span>
        <small>{formatBytes(record.value?.payload_bytes)}</small>
      </summary>
      {open && <Details topic={topic} record={record} />}
    </details>
  );
}
