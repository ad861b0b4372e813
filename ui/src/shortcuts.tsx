// Keys that work on every view, unless a text field or a dialog has the focus.
import { useEffect } from "preact/hooks";

import { Dialog } from "./components/dialog";
import { navigate } from "./router";
import { toggleTheme } from "./theme";

const SHORTCUTS: [keys: string, meaning: string][] = [
  ["j", "Jobs"],
  ["c", "Cluster"],
  ["n", "New job"],
  ["1–7", "The tabs of a job"],
  ["/", "Filter the list"],
  ["t", "Dark or light"],
  ["Ctrl ↵", "Preview or run the text of an editor"],
  ["Ctrl Space", "Complete a column in the editor"],
  ["Esc", "Close a dialog, or leave a text field"],
  ["?", "This list"],
];

export function useShortcuts(showHelp: () => void): void {
  useEffect(() => {
    const actions: Record<string, () => void> = {
      j: () => navigate("jobs"),
      c: () => navigate("cluster"),
      n: () => navigate("new"),
      t: toggleTheme,
      "/": () => document.querySelector<HTMLElement>("input[type=search]")?.focus(),
      "?": showHelp,
    };
    for (let tab = 1; tab <= 7; tab++) actions[tab] = () => document.querySelector<HTMLElement>(`.tabs a:nth-child(${tab})`)?.click();

    const onKey = (event: KeyboardEvent) => {
      if (event.ctrlKey || event.metaKey || event.altKey || document.querySelector("dialog[open]")) return;
      if (event.target instanceof HTMLElement && event.target.matches("input, textarea, select")) {
        if (event.key === "Escape") event.target.blur();
        return;
      }
      const action = actions[event.key];
      if (!action) return;
      event.preventDefault();
      action();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [showHelp]);
}

export function ShortcutsDialog({ onClose }: { onClose: () => void }) {
  return (
    <Dialog title="Keyboard shortcuts" onClose={onClose}>
      <div>
        <dl class="shortcuts">
          {SHORTCUTS.map(([keys, meaning]) => (
            <div key={keys}>
              <dt>{meaning}</dt>
              <dd>
                <kbd>{keys}</kbd>
              </dd>
            </div>
          ))}
        </dl>
        <footer>
          <button type="button" onClick={onClose}>
            Close
          </button>
        </footer>
      </div>
    </Dialog>
  );
}
