import { api } from "../api/client";
import { encoded } from "../browser/location";
import { Page } from "../components/Page";
import { ConfirmButton } from "../forms/dialogs";
import { type Column, stateColumn } from "../lists/columns";
import { List } from "../lists/List";
import { isAdministrator } from "../session/access";
import { Name } from "../text/untrusted";

interface Feature {
  name: string;
  state: string;
}

const columns: Column<Feature>[] = [
  { label: "Name", field: "name" },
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
        columns={columns}
        empty={empty}
        rowActions={isAdministrator() && enableButton}
      />
    </Page>
  );
}

export function DeprecatedFeaturesPage() {
  return (
    <Page
      title="Deprecated features"
      summary="What RabbitMQ has deprecated, and whether Warren permits it."
    >
      <List noun="deprecated features" path="deprecated-features" columns={columns} empty={empty} />
    </Page>
  );
}
