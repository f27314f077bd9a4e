// The charts that several pages have.

import type { ComponentChildren } from "preact";
import type { Lengths, MessageStats } from "../api/types";
import { Chart } from "./Chart";
import { gaugeSeries, rateSeries } from "./series";

export function RatesChart({ stats = {} }: { stats?: MessageStats }) {
  const series = [
    rateSeries("Publish", stats.publish_details),
    rateSeries("Deliver", stats.deliver_get_details),
    rateSeries("Ack", stats.ack_details),
    rateSeries("Redeliver", stats.redeliver_details),
  ];
  if (stats.drop_unroutable) series.push(rateSeries("Unroutable", stats.drop_unroutable_details));
  return <Chart title="Message rates" unit="rate" series={series} />;
}

export function LengthsChart({
  lengths,
  actions,
}: {
  lengths: Lengths;
  actions?: ComponentChildren;
}) {
  const series = [
    gaugeSeries("Ready", lengths.messages_ready, lengths.messages_ready_details),
    gaugeSeries(
      "Unacked",
      lengths.messages_unacknowledged,
      lengths.messages_unacknowledged_details,
    ),
  ];
  return <Chart title="Queued messages" unit="count" series={series} actions={actions} />;
}
