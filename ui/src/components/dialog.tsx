import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";

import { type ApiError, asApiError } from "../api/client";
import { ErrorNotice } from "./notice";

interface DialogProps {
  title: string;
  onClose: () => void;
  children: ComponentChildren;
}

/** A modal dialog. The browser keeps the focus inside, closes it on Escape, and then restores the focus. */
export function Dialog({ title, onClose, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  return (
    <dialog ref={element} aria-labelledby={titleId} onClose={onClose}>
      <h2 id={titleId}>{title}</h2>
      {children}
    </dialog>
  );
}

interface ConfirmProps extends DialogProps {
  action: string;
  danger?: boolean;
  disabled?: boolean;
  /** The action is only the first step. */
  staysOpen?: boolean;
  /** If it fails, the dialog stays open and shows the error. */
  onConfirm: () => Promise<unknown>;
}

export function Confirm({ title, action, danger, disabled, staysOpen, onConfirm, onClose, children }: ConfirmProps) {
  const [isPending, setPending] = useState(false);
  const [error, setError] = useState<ApiError>();
  const submit = (event: Event) => {
    event.preventDefault();
    if (isPending) return;
    setPending(true);
    setError(undefined);
    onConfirm().then(staysOpen ? () => setPending(false) : onClose, (failure: unknown) => {
      setError(asApiError(failure));
      setPending(false);
    });
  };
  return (
    <Dialog title={title} onClose={onClose}>
      <form onSubmit={submit}>
        {children}
        <ErrorNotice error={error} />
        <footer>
          <button type="button" autofocus={danger} onClick={onClose}>
            Cancel
          </button>
          <button class={danger ? "danger" : "primary"} disabled={disabled} aria-busy={isPending}>
            {action}
          </button>
        </footer>
      </form>
    </Dialog>
  );
}
