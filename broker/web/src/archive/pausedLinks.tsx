// A restored cluster runs no shovel and no federation link until an administrator resumes them.

import { type ComponentChildren, createContext } from "preact";
import { useContext } from "preact/hooks";
import { api } from "../api/client";
import { useLive } from "../api/hooks";
import { Notice } from "../components/status";
import { ConfirmButton } from "../forms/dialogs";
import { isAdministrator, isMonitor } from "../session/access";
import { type Archive, archivePath, momentText } from "./model";

const AllPaused = createContext(false);

function ResumeAllButton() {
  return (
    <ConfirmButton
      title="Resume shovels and links"
      action={() => api.delete(`${archivePath}/paused-links`)}
      success="Shovels and links resumed."
    >
      They take messages from, and publish to, the same brokers as those of the original cluster.
      Leave them paused while that cluster runs, or if this is a rehearsal.
    </ConfirmButton>
  );
}

export function PausedLinksNotice({ archive }: { archive?: Archive }) {
  if (!archive?.links_paused) return null;
  return (
    <Notice tone="warning">
      <div class="stack">
        <p>
          <strong>All shovels and federation links are paused,</strong> because this cluster was
          restored from an archive, to {momentText(archive.restored_ms)}.
        </p>
        <div>
          {isAdministrator() ? <ResumeAllButton /> : "Only an administrator can resume them."}
        </div>
      </div>
    </Notice>
  );
}

/** The content of a page about shovels or links, below the notice. */
export function WithPausedLinks({ children }: { children: ComponentChildren }) {
  const { data } = useLive<Archive>(isMonitor() ? archivePath : null);
  return (
    <AllPaused.Provider value={data?.links_paused ?? false}>
      <PausedLinksNotice archive={data} />
      {children}
    </AllPaused.Provider>
  );
}

/** For the button that resumes one shovel or link, which would stay paused. */
export function UnlessAllPaused({ children }: { children: ComponentChildren }) {
  return useContext(AllPaused) ? null : children;
}
