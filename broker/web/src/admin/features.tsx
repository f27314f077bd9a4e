import { api } from "../api/client";
import { encoded } from "../browser/location";
import { Link } from "../components/links";
import { Card, ObjectPage, Page } from "../components/Page";
import { State } from "../components/status";
import { Facts } from "../components/values";
import { ConfirmButton } from "../forms/dialogs";
import { type Column, stateColumn } from "../lists/columns";
import { List } from "../lists/List";
import { isAdministrator } from "../session/access";
import { Name } from "../text/untrusted";

interface Feature {
  name: string;
  state: string;
  desc: string;
  stability: string;
  provided_by: string;
}

const nameColumn = { label: "Name", field: "name" };
const flagLink = ({ name }: Feature) => <Link href={encoded`#/feature-flags/${name}`}>{name}</Link>;
const columns: Column<Feature>[] = [
  stateColumn,
  { label: "Description", field: "desc" },
  { label: "Provided by", field: "provided_by" },
];
const empty = "Reload the page when the node has joined its cluster.";

function enableButton({ name, state }: Feature) {
  return (
    state === "disabled" && (
      <ConfirmButton
        label="Enable"
        title="Enable feature flag"
        action={() => api.put(encoded`feature-flags/${name}/enable`)}
        success="Feature flag enabled."
      >
        <Name>{name}</Name> cannot be disabled again. You lose the option to return to a release
        that does not support it.
      </ConfirmButton>
    )
  );
}

export function FeatureFlagsPage() {
  return (
    <Page
      title="Feature flags"
      summary="Enable new flags after all nodes have been upgraded."
      actions={
        <a class="button" href="#/deprecated-features">
          Deprecated features
        </a>
      }
    >
      <List
        noun="feature flags"
        path="feature-flags"
        columns={[{ ...nameColumn, render: flagLink }, ...columns]}
        empty={empty}
        rowActions={isAdministrator() && enableButton}
      />
    </Page>
  );
}

export function FeatureFlagPage({ name }: { name: string }) {
  return (
    <ObjectPage<Feature>
      title={name}
      parent={["Feature flags", "#/feature-flags"]}
      path={encoded`feature-flags/${name}`}
      summary={({ state }) => <State state={state} />}
      actions={(flag) => isAdministrator() && enableButton(flag)}
    >
      {(flag) => (
        <Card title="Details">
          <Facts
            values={{
              Description: flag.desc,
              Stability: flag.stability,
              "Provided by": flag.provided_by,
            }}
          />
        </Card>
      )}
    </ObjectPage>
  );
}

export function DeprecatedFeaturesPage() {
  return (
    <Page
      title="Deprecated features"
      summary="What RabbitMQ has deprecated, and whether Warren permits it."
    >
      <List
        noun="deprecated features"
        path="deprecated-features"
        columns={[nameColumn, ...columns]}
        empty={empty}
      />
    </Page>
  );
}
