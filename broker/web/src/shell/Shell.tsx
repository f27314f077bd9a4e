// The frame around every page: navigation, search, and the state of the connection.

import { useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";
import { errorText } from "../api/client";
import { liveness, outage } from "../api/updates";
import { currentView } from "../browser/location";
import { currentTheme, toggleTheme } from "../browser/theme";
import { IconButton } from "../components/Button";
import { Page } from "../components/Page";
import { Notice } from "../components/status";
import { dismissAll } from "../components/Toasts";
import { DialogHost } from "../forms/dialogs";
import { lastVhost } from "../lists/VhostFilter";
import { loadSession, session } from "../session/session";
import { formatClock } from "../text/format";
import { pageAt } from "./routes";
import { SearchBox } from "./SearchBox";
import { Sidebar } from "./Sidebar";

function OutageNotice() {
  if (!outage.value) return null;
  const { since, reason } = outage.value;
  return (
    <Notice tone="critical">
      <strong>Connection lost at {formatClock(since)}.</strong> {reason} This page is out of date,
      and reconnects by itself. You can also open any other node.
    </Notice>
  );
}

function CurrentPage({ path }: { path: string }) {
  const [error] = useErrorBoundary((thrown) => reportError(thrown));
  if (!error) return pageAt(path);
  return (
    <Page title="This page could not be shown">
      <Notice tone="critical">{`${errorText(error)}. Reload the page to try again.`}</Notice>
    </Page>
  );
}

/** The next user of this tab must not see what the last one did. */
function forgetUser() {
  dismissAll();
  lastVhost.value = "";
  liveness.value = [];
  outage.value = null;
}

export function Shell() {
  useLayoutEffect(() => forgetUser, []);
  const { path } = currentView.value;
  const [menuOpen, setMenuOpen] = useState(false);
  const main = useRef<HTMLElement>(null);
  const focusPage = () => main.current?.focus({ preventScroll: true });

  // biome-ignore lint/correctness/useExhaustiveDependencies: it runs once for each page
  useLayoutEffect(() => {
    setMenuOpen(false);
    scrollTo(0, 0);
    focusPage();
    // Permissions and the cluster's name can change. The event stream reports a failing node.
    loadSession().catch(() => {});
  }, [path]);

  return (
    <div class="shell" data-menu-open={menuOpen}>
      <header class="top-bar">
        <button type="button" class="button skip" onClick={focusPage}>
          Skip to content
        </button>
        <span class="menu-toggle">
          <IconButton
            icon="menu"
            label="Menu"
            expanded={menuOpen}
            onClick={() => setMenuOpen(!menuOpen)}
          />
        </span>
        <SearchBox />
        <span
          class="state"
          data-tone={outage.value ? "critical" : "good"}
          title={session.value?.node}
        >
          {outage.value ? "Offline" : "Live"}
        </span>
        <IconButton
          icon="theme"
          label={currentTheme() === "dark" ? "Use light theme" : "Use dark theme"}
          onClick={toggleTheme}
        />
      </header>
      <Sidebar />
      <main class="stack" ref={main} tabIndex={-1}>
        <OutageNotice />
        <CurrentPage key={path} path={path} />
      </main>
      <DialogHost />
    </div>
  );
}
