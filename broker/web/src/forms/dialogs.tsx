// Modal dialogs. The open one is rendered outside the page, so that live updates do not disturb it.

import { signal } from "@preact/signals";
import type { ComponentChildren, VNode } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { errorText } from "../api/client";
import { navigate } from "../browser/location";
import { Button } from "../components/Button";
import { Notice } from "../components/status";
import { notify, notifyFailure } from "../components/Toasts";
import { type FormValues, withValues } from "./FormValues";

const shown = signal<VNode | null>(null);

function close() {
  shown.value = null;
}

addEventListener("hashchange", close);

export function DialogHost() {
  useLayoutEffect(() => close, []);
  return shown.value;
}

interface ButtonProps {
  label: string;
  kind?: "primary" | "danger";
  /** The dialog that it opens. */
  children: VNode;
}

export function DialogButton({ label, kind, children }: ButtonProps) {
  const open = () => {
    shown.value = children;
  };
  return (
    <Button kind={kind} onClick={open}>
      {label}
    </Button>
  );
}

function Modal({ title, children }: { title: string; children: ComponentChildren }) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.addEventListener("close", close);
    return () => {
      dialog?.removeEventListener("close", close);
      // This returns the focus to the button that opened the dialog.
      dialog?.close();
    };
  }, []);
  return (
    <dialog ref={element} aria-label={title}>
      <h2>{title}</h2>
      {children}
    </dialog>
  );
}

interface FormProps {
  title: string;
  /** The label of the submit button, if it differs from the title. */
  submit?: string;
  destructive?: boolean;
  /** What it throws is shown in the dialog. */
  action: (form: FormValues) => Promise<unknown>;
  /** Announced after the action. Without it, the dialog stays open to show its own result. */
  success?: string | ((result: unknown) => string);
  /** Shown above the buttons. */
  outcome?: VNode;
  /** Where to go after the action. */
  next?: string;
  children: ComponentChildren;
}

export function FormDialog(props: FormProps) {
  const { title, submit, destructive, action, success, outcome, next, children } = props;
  const [{ busy, error }, setProgress] = useState<{ busy?: boolean; error?: string }>({});

  async function run(form: FormValues) {
    // The user may close the dialog, and open another, before the action ends.
    const dialog = shown.value;
    setProgress({ busy: true });
    try {
      const result = await action(form);
      if (!success) return setProgress({});
      notify(typeof success === "string" ? success : success(result));
    } catch (thrown) {
      return shown.value === dialog
        ? setProgress({ error: errorText(thrown) })
        : notifyFailure(thrown);
    }
    if (shown.value !== dialog) return;
    close();
    if (next) navigate(next);
  }

  return (
    <Modal title={title}>
      <form aria-busy={busy} onSubmit={withValues((form) => busy || run(form))}>
        <div class="stack">{children}</div>
        <footer>
          {error ? <Notice tone="critical">{error}</Notice> : outcome}
          <Button onClick={close}>{success && !busy ? "Cancel" : "Close"}</Button>
          <Button submit kind={destructive ? "destructive" : "primary"}>
            {submit ?? title}
          </Button>
        </footer>
      </form>
    </Modal>
  );
}

/** A destructive action, which asks once. The children say what will be lost. */
export function ConfirmButton({ label, children, ...form }: FormProps & { label?: string }) {
  return (
    <DialogButton label={label ?? form.title} kind="danger">
      <FormDialog destructive {...form}>
        <p>{children}</p>
      </FormDialog>
    </DialogButton>
  );
}
