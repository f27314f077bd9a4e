// Which page each URL shows, and who may open it. A * stands for a percent-encoded name.

import type { VNode } from "preact";
import { DefinitionsPage } from "../admin/definitions";
import { DeprecatedFeaturesPage, FeatureFlagPage, FeatureFlagsPage } from "../admin/features";
import { LimitPage, LimitsPage, maySeeUserLimits } from "../admin/limits";
import { UsagePage } from "../admin/usage";
import { UserPage, UsersPage } from "../admin/users";
import { VhostPage, VhostsPage } from "../admin/vhosts";
import { ArchivePage } from "../archive/ArchivePage";
import { ChannelPage, ChannelsPage } from "../clients/channels";
import { ConnectionPage, ConnectionsPage } from "../clients/connections";
import { ConsumerPage, ConsumersPage } from "../clients/consumers";
import { ClusterPage } from "../cluster/ClusterPage";
import { NodePage } from "../cluster/NodePage";
import { Page } from "../components/Page";
import { ExchangePage } from "../exchanges/ExchangePage";
import { ExchangesPage } from "../exchanges/ExchangesPage";
import { RoutingPage } from "../exchanges/RoutingPage";
import { FederationPage } from "../federation/FederationPage";
import { GroupPage, GroupsPage } from "../kafka/groups";
import { TopicPage, TopicsPage } from "../kafka/topics";
import { TransactionsPage } from "../kafka/transactions";
import { RetainedMessagePage, RetainedMessagesPage } from "../mqtt/retained";
import { MqttSessionPage, MqttSessionsPage } from "../mqtt/sessions";
import { OverviewPage } from "../overview/OverviewPage";
import { operatorPolicies, userPolicies } from "../policies/model";
import { PoliciesPage, PolicyPage } from "../policies/pages";
import { QueuePage } from "../queues/QueuePage";
import { QueuesPage, StreamsPage } from "../queues/QueuesPage";
import { isAdministrator, isMonitor, isPolicymaker, usableVhosts } from "../session/access";
import { ShovelPage, ShovelsPage } from "../shovels/pages";
import { percentDecode } from "../text/percentEncoding";

type Route = [
  pattern: string,
  page: (...names: string[]) => VNode,
  allowed?: (...names: string[]) => boolean,
];

const isMonitorOrPolicymaker = () => isMonitor() || isPolicymaker();

const routes: Route[] = [
  ["/", () => <OverviewPage />],
  ["/cluster", () => <ClusterPage />, isMonitor],
  ["/nodes/*", (name) => <NodePage name={name} />, isMonitor],
  ["/queues", () => <QueuesPage />],
  ["/queues/*/*", (vhost, name) => <QueuePage vhost={vhost} name={name} />],
  ["/streams", () => <StreamsPage />],
  ["/kafka-topics", () => <TopicsPage />],
  ["/kafka-topics/*/*", (vhost, name) => <TopicPage vhost={vhost} name={name} />],
  ["/kafka-transactions", () => <TransactionsPage />],
  ["/kafka-groups", () => <GroupsPage />],
  ["/kafka-groups/*/*", (vhost, name) => <GroupPage vhost={vhost} name={name} />],
  ["/exchanges", () => <ExchangesPage />],
  ["/exchanges/*/*", (vhost, name) => <ExchangePage vhost={vhost} name={name} />],
  ["/routing", () => <RoutingPage />, () => usableVhosts().length > 0],
  ["/shovels", () => <ShovelsPage />, isMonitorOrPolicymaker],
  [
    "/dynamic-shovels/*/*",
    (vhost, name) => <ShovelPage vhost={vhost} name={name} />,
    isPolicymaker,
  ],
  ["/federation", () => <FederationPage />, isMonitorOrPolicymaker],
  ["/connections", () => <ConnectionsPage />],
  ["/connections/*", (name) => <ConnectionPage name={name} />],
  ["/channels", () => <ChannelsPage />],
  ["/channels/*", (name) => <ChannelPage name={name} />],
  ["/consumers", () => <ConsumersPage />],
  ["/consumers/*/*/*", (vhost, name, tag) => <ConsumerPage queue={{ vhost, name }} tag={tag} />],
  ["/mqtt-sessions", () => <MqttSessionsPage />],
  ["/mqtt-sessions/*/*", (vhost, id) => <MqttSessionPage vhost={vhost} clientId={id} />],
  [
    "/retained",
    () => <RetainedMessagesPage />,
    () => isAdministrator() || usableVhosts().length > 0,
  ],
  ["/retained/*/*", (vhost, topic) => <RetainedMessagePage vhost={vhost} topic={topic} />],
  ["/users", () => <UsersPage />, isAdministrator],
  ["/users/*", (name) => <UserPage name={name} />, isAdministrator],
  ["/vhosts", () => <VhostsPage />],
  ["/vhosts/*", (name) => <VhostPage name={name} />],
  ["/policies", () => <PoliciesPage />],
  ["/policies/*/*", (vhost, name) => <PolicyPage kind={userPolicies} vhost={vhost} name={name} />],
  [
    "/operator-policies/*/*",
    (vhost, name) => <PolicyPage kind={operatorPolicies} vhost={vhost} name={name} />,
  ],
  ["/usage", () => <UsagePage />],
  ["/limits", () => <LimitsPage />],
  ["/limits/vhost/*", (name) => <LimitPage owner="vhost" name={name} />],
  ["/limits/user/*", (name) => <LimitPage owner="user" name={name} />, maySeeUserLimits],
  ["/feature-flags", () => <FeatureFlagsPage />],
  ["/feature-flags/*", (name) => <FeatureFlagPage name={name} />],
  ["/deprecated-features", () => <DeprecatedFeaturesPage />],
  ["/definitions", () => <DefinitionsPage />, isAdministrator],
  ["/archive", () => <ArchivePage />, isMonitor],
  // RabbitMQ has separate pages for these.
  ["/cluster-name", () => <ClusterPage />, isMonitor],
  ["/dynamic-shovels", () => <ShovelsPage />, isMonitorOrPolicymaker],
  ["/federation-upstreams", () => <FederationPage />, isMonitorOrPolicymaker],
  ["/federation-upstreams/*/*", () => <FederationPage />, isMonitorOrPolicymaker],
  ["/stream/connections", () => <ConnectionsPage />],
  ["/stream/connections/*/*", (_, name) => <ConnectionPage name={name} />],
  ["/stream/super-streams", () => <StreamsPage />],
];

function match(path: string) {
  for (const [pattern, page, allowed] of routes) {
    const names = path
      .match(`^${pattern.replaceAll("*", "([^/]+)")}/?$`)
      ?.slice(1)
      .map(percentDecode);
    if (names) return { page: page(...names), allowed: allowed?.(...names) ?? true };
  }
}

export const mayOpen = (path: string) => match(path)?.allowed ?? false;

export function pageAt(path: string): VNode {
  const found = match(path);
  if (found?.allowed) return found.page;
  return found ? (
    <Page title="No access">
      <p>Your user may not open this page. Ask an administrator for access.</p>
    </Page>
  ) : (
    <Page title="Page not found">
      <p>
        Use the search box, or go to the <a href="#/">overview</a>.
      </p>
    </Page>
  );
}
