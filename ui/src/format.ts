// Numbers and times as the page shows them. All times are in UTC, like those of logs and windows.

export const UNKNOWN = "–";

const GROUPED = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const TWO_DECIMALS = new Intl.NumberFormat("en-US", { maximumFractionDigits: 2 });
const THREE_DIGITS = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 3 });

function scaled(value: number, units: string[]): string {
  let unit = 0;
  for (; Math.abs(value) >= 999.5 && unit < units.length - 1; unit++) value /= 1000;
  return THREE_DIGITS.format(value) + (units[unit] ?? "");
}

export const count = (value: number) => GROUPED.format(value);
export const compact = (value: number) => scaled(value, ["", "k", "M", "G", "T"]);
export const rate = (value: number) => `${compact(value < 10 ? Math.round(value * 10) / 10 : Math.round(value))}/s`;
export const bytes = (value: number) => scaled(Math.round(value), [" B", " kB", " MB", " GB", " TB", " PB"]);
export const percent = (fraction: number) => `${Math.round(fraction * 100)}%`;

/** A value of a user's result, with two decimals, or with three digits if it is below 1. */
export const figure = (value: number) => (Math.abs(value) < 1 ? THREE_DIGITS : TWO_DECIMALS).format(value);

/** Like `figure`, but a whole number keeps all its digits, and a text that is no number stays as it is. */
export function exactFigure(text: string): string {
  if (/^-?\d+$/.test(text)) return GROUPED.format(BigInt(text));
  return Number.isFinite(Number(text)) ? figure(Number(text)) : text;
}

export function plural(value: number, noun: string): string {
  return `${count(value)} ${noun}${value === 1 ? "" : "s"}`;
}

export function duration(seconds: number): string {
  if (seconds === 0) return "0 s";
  if (seconds < 0.9995) return `${THREE_DIGITS.format(Math.round(seconds * 1e4) / 10)} ms`;
  if (seconds < 10) return `${Math.round(seconds * 10) / 10} s`;
  const whole = Math.round(seconds);
  if (whole < 60) return `${whole} s`;
  if (whole < 3600) return `${Math.floor(whole / 60)} min ${whole % 60} s`;
  if (whole < 86400) return `${Math.floor(whole / 3600)} h ${Math.floor(whole / 60) % 60} min`;
  return `${count(Math.floor(whole / 86400))} d ${Math.floor(whole / 3600) % 24} h`;
}

export const unixSeconds = (iso: string) => Date.parse(iso) / 1000;

/** Returns "2026-03-02 10:00:00". */
export function dateTime(seconds: number): string {
  const date = new Date(seconds * 1000);
  return Number.isNaN(date.getTime()) ? UNKNOWN : date.toISOString().slice(0, -5).replace("T", " ");
}

export const clock = (seconds: number) => dateTime(seconds).slice(-8);

/** Returns the time of day, with the date unless that is today. */
export function moment(iso: string | undefined): string {
  if (!iso) return UNKNOWN;
  const text = dateTime(unixSeconds(iso));
  return text.startsWith(dateTime(Date.now() / 1000).slice(0, 10)) ? text.slice(-8) : text;
}

/** Messages of the API start in lower case, since a terminal prints them after a prefix. */
export function sentence(text: string): string {
  return /^(?!rainstorm )[a-z]+ /.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}
