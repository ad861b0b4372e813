const CIRCLE = "M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 0 0 0-12.5";

const PATHS = {
  ok: `${CIRCLE}M5.3 8.2l1.9 1.9l3.5-4`,
  info: `${CIRCLE}M8 7.5v3.5M8 5v.1`,
  warning: "M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.1",
  error: `${CIRCLE}M5.8 5.8l4.4 4.4M10.2 5.8l-4.4 4.4`,
  theme: `${CIRCLE}v12.5M8 5h3.5M8 8h4.5M8 11h3.5`,
  keyboard: "M1.5 4h13v8.5h-13zM4.5 6.8h.1M8 6.8h.1M11.5 6.8h.1M5.5 9.8h5",
  earlier: "M10 3.5l-4.5 4.5l4.5 4.5",
  later: "M6 3.5l4.5 4.5l-4.5 4.5",
  edit: "M2.5 13.5l.8-3.3l7.7-7.7l2.5 2.5l-7.7 7.7z",
  remove: "M4 4l8 8M12 4l-8 8",
  download: "M8 2.5v8M5 7.5l3 3l3-3M2.5 13.5h11",
  exit: "M6.5 2.5h-4v11h4M6.5 8h7.5M11 5l3 3l-3 3",
};

export function Icon({ name }: { name: keyof typeof PATHS }) {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
