// Links to the page of each kind of object. The URLs are those of RabbitMQ's UI.

import type { InVhost } from "../api/types";
import { encoded } from "../browser/location";
import { isAdministrator, isMonitor, mayLookInto } from "../session/access";
import { Name } from "../text/untrusted";
import { Value } from "./values";

/** The API and URLs call the default exchange amq.default, because its name is empty. */
export const defaultExchange = "amq.default";

export const exchangeTitle = (name: string) =>
  name === "" || name === defaultExchange ? "(AMQP default)" : name;

/** Plain text, if there is no page that the user may open. */
export function Link({ href, children }: { href: string | false; children?: string | null }) {
  return href && children ? (
    <a href={href}>
      <Name>{children}</Name>
    </a>
  ) : (
    <Value value={children} />
  );
}

export const QueueLink = ({ vhost, name }: InVhost) => (
  <Link href={mayLookInto(vhost) && encoded`#/queues/${vhost}/${name}`}>{name}</Link>
);

export const ExchangeLink = ({ vhost, name }: InVhost) => (
  <Link href={mayLookInto(vhost) && encoded`#/exchanges/${vhost}/${name || defaultExchange}`}>
    {exchangeTitle(name)}
  </Link>
);

export function PolicyLink({
  vhost,
  name,
  kind = "policies",
}: {
  vhost: string;
  name: string | null;
  kind?: string;
}) {
  return <Link href={encoded`#/${kind}/${vhost}/${name ?? ""}`}>{name}</Link>;
}

type Named = { name: string };

export const VhostLink = ({ name }: Named) => <Link href={encoded`#/vhosts/${name}`}>{name}</Link>;

export const ConnectionLink = ({ name }: Named) => (
  <Link href={encoded`#/connections/${name}`}>{name}</Link>
);

export const ChannelLink = ({ name }: Named) => (
  <Link href={encoded`#/channels/${name}`}>{name}</Link>
);

export const NodeLink = ({ name }: Named) => (
  <Link href={isMonitor() && encoded`#/nodes/${name}`}>{name}</Link>
);

export const UserLink = ({ name }: Named) => (
  <Link href={isAdministrator() && encoded`#/users/${name}`}>{name}</Link>
);
