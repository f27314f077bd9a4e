// Choices that this browser remembers. If it blocks storage, they last until the page is closed.

import { signal } from "@preact/signals";

interface Preferences {
  theme?: "light" | "dark";
  /** The fields that each list shows. */
  columns?: Record<string, string[]>;
}

const key = "warren.preferences";

function stored(): Preferences {
  try {
    return JSON.parse(localStorage.getItem(key) ?? "{}");
  } catch {
    return {};
  }
}

export const preferences = signal(stored());

export function setPreferences(changes: Preferences) {
  preferences.value = { ...preferences.value, ...changes };
  try {
    localStorage.setItem(key, JSON.stringify(preferences.value));
  } catch {
    // Storage is blocked.
  }
}
