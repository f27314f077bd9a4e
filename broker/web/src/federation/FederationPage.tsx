import { WithPausedLinks } from "../archive/pausedLinks";
import { Page } from "../components/Page";
import { DialogButton } from "../forms/dialogs";
import { VhostFilter } from "../lists/VhostFilter";
import { isAdministrator, isMonitor, isPolicymaker, usableVhosts } from "../session/access";
import { Links } from "./links";
import { AddUpstreamDialog } from "./UpstreamDialog";
import { Upstreams } from "./upstreams";

/** A policymaker may read the upstreams, and a monitoring user the links. */
export function FederationPage() {
  const add = (isAdministrator() || (isPolicymaker() && usableVhosts().length > 0)) && (
    <DialogButton label="Add upstream" kind="primary">
      <AddUpstreamDialog />
    </DialogButton>
  );
  return (
    <Page
      title="Federation"
      actions={
        <>
          <VhostFilter />
          {add}
        </>
      }
    >
      <WithPausedLinks>
        {isPolicymaker() && <Upstreams />}
        {isMonitor() && <Links />}
      </WithPausedLinks>{" "}
    </Page>
  );
}
