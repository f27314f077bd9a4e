import { effect, signal } from "@preact/signals";
import { preferences, setPreferences } from "./preferences";

const darkQuery = matchMedia("(prefers-color-scheme: dark)");
const systemIsDark = signal(darkQuery.matches);

darkQuery.addEventListener("change", () => {
  systemIsDark.value = darkQuery.matches;
});

const systemTheme = () => (systemIsDark.value ? "dark" : "light");

export const currentTheme = () => preferences.value.theme ?? systemTheme();

/** Switching back to the system's theme follows the system again. */
export function toggleTheme() {
  const other = currentTheme() === "dark" ? "light" : "dark";
  setPreferences({ theme: other === systemTheme() ? undefined : other });
}

effect(() => {
  document.documentElement.dataset.theme = currentTheme();
});
