// The page follows the system's colour scheme, unless the user has chosen the other one.
import { useEffect, useState } from "preact/hooks";

type Theme = "light" | "dark";

const THEME_KEY = "rainstorm.theme";
const prefersDark = matchMedia("(prefers-color-scheme: dark)");
const changes = new EventTarget();

const systemTheme = (): Theme => (prefersDark.matches ? "dark" : "light");

function currentTheme(): Theme {
  const chosen = localStorage.getItem(THEME_KEY);
  return chosen === "light" || chosen === "dark" ? chosen : systemTheme();
}

function applyTheme(): void {
  document.documentElement.dataset.theme = currentTheme();
  changes.dispatchEvent(new Event("change"));
}

export function startTheme(): void {
  prefersDark.addEventListener("change", applyTheme);
  applyTheme();
}

export function toggleTheme(): void {
  const next = currentTheme() === "dark" ? "light" : "dark";
  if (next === systemTheme()) localStorage.removeItem(THEME_KEY);
  else localStorage.setItem(THEME_KEY, next);
  applyTheme();
}

export function useTheme(): Theme {
  const [theme, setTheme] = useState(currentTheme);
  useEffect(() => {
    const update = () => setTheme(currentTheme());
    changes.addEventListener("change", update);
    return () => changes.removeEventListener("change", update);
  }, []);
  return theme;
}
