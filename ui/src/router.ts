// The view is named by the URL's fragment, so that it can be bookmarked and the node serves a single HTML file.
import { useEffect, useState } from "preact/hooks";

export function href(...segments: string[]): string {
  return `#/${segments.map(encodeURIComponent).join("/")}`;
}

export function navigate(...segments: string[]): void {
  location.hash = href(...segments);
}

function currentSegments(): string[] {
  try {
    return location.hash.startsWith("#/") ? location.hash.slice(2).split("/").filter(Boolean).map(decodeURIComponent) : [];
  } catch {
    return []; // The fragment has an invalid escape.
  }
}

export function useSegments(): string[] {
  const [segments, setSegments] = useState(currentSegments);
  useEffect(() => {
    const update = () => setSegments(currentSegments());
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return segments;
}

export function useTitle(title: string): void {
  useEffect(() => {
    document.title = `${title} · RainStorm`;
  }, [title]);
}
