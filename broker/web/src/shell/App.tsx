import { useLayoutEffect, useState } from "preact/hooks";
import { errorText } from "../api/client";
import { Toasts } from "../components/Toasts";
import { finishOAuth, scheduleRenewal } from "../session/oauth";
import { SignInPage } from "../session/SignInPage";
import { loadSession, session, signInNotice } from "../session/session";
import { Shell } from "./Shell";
import "./shell.css";

async function restoreSession() {
  try {
    await finishOAuth();
    await loadSession();
    if (session.value) scheduleRenewal();
  } catch (error) {
    signInNotice.value = errorText(error);
  }
}

export function App() {
  const [restored, setRestored] = useState(false);
  useLayoutEffect(() => {
    restoreSession().then(() => setRestored(true));
  }, []);
  if (!restored) return null;
  return (
    <>
      {session.value ? <Shell /> : <SignInPage />}
      <Toasts />
    </>
  );
}
