import { Badge } from "../components/status";
import { indentJson } from "../text/indentJson";
import { printableLines } from "../text/untrusted";
import "./mqtt.css";

export interface WithPayload {
  payload: string;
  payload_bytes: number;
  payload_encoding: string;
  payload_truncated: boolean;
}

/** The payload of a retained message or a will. */
export function Payload({ of }: { of: WithPayload }) {
  const isBinary = of.payload_encoding === "base64";
  return (
    <div class="card-body mqtt-payload">
      {isBinary && <Badge>base64</Badge>}
      {of.payload_truncated && <Badge tone="warning">only the beginning</Badge>}
      <pre>{printableLines((!isBinary && indentJson(of.payload)) || of.payload)}</pre>
    </div>
  );
}
