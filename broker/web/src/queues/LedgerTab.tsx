import { Card } from "../components/Page";
import { Badge, Notice } from "../components/status";
import { Facts } from "../components/values";
import { formatCount } from "../text/format";
import type { Ledger } from "./model";

const reasonLabels: Record<string, string> = {
  dead_lettered: "Dead-lettered",
  max_length: "Length limit",
};

const labelOf = (reason: string) =>
  reasonLabels[reason] ?? reason.charAt(0).toUpperCase() + reason.slice(1).replaceAll("_", " ");

/** Only the counts above 0. */
function CountsCard({ title, counts }: { title: string; counts: Record<string, number> }) {
  const rows = Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([reason, count]) => [labelOf(reason), count]);
  return (
    <Card title={title}>
      {rows.length > 0 ? (
        <Facts values={Object.fromEntries(rows)} />
      ) : (
        <p class="card-body muted">None.</p>
      )}
    </Card>
  );
}

export function LedgerTab({ ledger }: { ledger?: Ledger | null }) {
  if (!ledger) {
    return (
      <Notice tone="warning">
        The ledger is unknown, because the queue has no leader that responds, or because the
        cluster's upgrade has not been finalized.
      </Notice>
    );
  }
  const lost = ledger.dead_letters_lost;
  return (
    <>
      <div class="columns">
        <Card title="Balance">
          <Facts
            values={{
              "Opening balance": ledger.opening || undefined,
              Received: ledger.received,
              Present: ledger.present,
              Acknowledged: ledger.acknowledged,
              Removed: Object.values(ledger.removed).reduce((sum, count) => sum + count, 0),
            }}
          />
          <p class="card-body muted">Every message is present, acknowledged or removed.</p>
        </Card>
        <CountsCard title="Removed, by reason" counts={ledger.removed} />
      </div>
      <div class="columns">
        <Card title="Outside the balance">
          <Facts
            values={{
              Refused: ledger.refused,
              Duplicates: ledger.duplicates,
              "Dead letters lost": lost && <Badge tone="critical">{formatCount(lost)}</Badge>,
              "Dead letters purged": ledger.dead_letters_purged || undefined,
            }}
          />
        </Card>
        <CountsCard title="Dead-lettered, by cause" counts={ledger.dead_lettered} />
      </div>
    </>
  );
}
