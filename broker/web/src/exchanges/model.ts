import type { FieldTable, InVhost, Sampled } from "../api/types";
import { encoded, withQuery } from "../browser/location";
import { defaultExchange } from "../components/links";

export interface Exchange extends InVhost {
  type: string;
  durable: boolean;
  auto_delete: boolean;
  internal: boolean;
  arguments: FieldTable;
  policy: string | null;
  message_stats?: Sampled<"publish_in" | "publish_out">;
}

export const exchangePath = ({ vhost, name }: InVhost) =>
  encoded`exchanges/${vhost}/${name || defaultExchange}`;

export const exchangeFeatures = (exchange: Exchange) => [
  exchange.durable ? "durable" : "transient",
  exchange.auto_delete && "auto-delete",
  exchange.internal && "internal",
];

export function routingHref({ vhost, name }: InVhost, key = "", headers: FieldTable = {}): string {
  return withQuery("#/routing", {
    vhost,
    exchange: name || defaultExchange,
    key,
    headers: Object.keys(headers).length > 0 && JSON.stringify(headers),
  });
}
