// Boxes and the arrows between them. The browser sizes the boxes and labels, and layout.ts then places them.
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";

import { place, type Placement, type Shape } from "./layout";

export interface Box {
  id: string;
  content: ComponentChildren;
}

export interface Arrow {
  from: string;
  to: string;
  label?: ComponentChildren;
  isFlowing: boolean;
}

// A graph that is too wide shrinks to this scale, and then scrolls.
const LEAST_SCALE = 0.78;
const NARROW_PX = 760;

/** The data flows to the right, or downwards in a narrow window if that fits better. */
function fitted(shape: Shape, room: number): Placement {
  const rightward = place(shape, false);
  if (room >= NARROW_PX || rightward.width * LEAST_SCALE <= room) return rightward;
  const downward = place(shape, true);
  return downward.width < rightward.width ? downward : rightward;
}

function sizeOf(element: HTMLElement | undefined) {
  return { width: element?.offsetWidth ?? 0, height: element?.offsetHeight ?? 0 };
}

/** `boxes` is not empty, and each arrow connects two of them. */
export function Diagram({ label, boxes, arrows }: { label: string; boxes: Box[]; arrows: Arrow[] }) {
  const frame = useRef<HTMLDivElement>(null);
  const id = useId();
  const [room, setRoom] = useState(0);
  // As text, an unchanged shape is equal to the previous one, so new figures do not cause a new layout.
  const [shape, setShape] = useState<string>();
  useLayoutEffect(() => {
    const observer = new ResizeObserver(() => setRoom(frame.current?.clientWidth ?? 0));
    if (frame.current) observer.observe(frame.current);
    setRoom(frame.current?.clientWidth ?? 0);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const all = (selector: string) => frame.current?.querySelectorAll<HTMLElement>(selector) ?? [];
    const [boxElements, labelElements] = [all(".box"), all(".edge")];
    const measured: Shape = {
      boxes: boxes.map(({ id }, i) => ({ id, ...sizeOf(boxElements[i]) })),
      arrows: arrows.map(({ from, to }, i) => ({ from, to, ...sizeOf(labelElements[i]) })),
    };
    setShape(JSON.stringify(measured));
  }, [boxes, arrows]);
  const placed = useMemo(() => (shape && room > 0 ? fitted(JSON.parse(shape) as Shape, room) : undefined), [shape, room]);

  const { width = 0, height = 0 } = placed ?? {};
  const scale = Math.max(Math.min(room / (width || 1), 1), LEAST_SCALE);
  const at = ({ x = 0, y = 0 } = {}) => ({ left: `${x}px`, top: `${y}px` });
  const flow = (isFlowing?: boolean) => (isFlowing ? "flowing" : "still");
  return (
    <div class={width * LEAST_SCALE > room ? "graph too-wide" : "graph"} role="group" aria-label={label} ref={frame}>
      <div style={{ width: `${Math.floor(width * scale)}px`, height: `${height * scale}px` }}>
        <div class="drawing" style={{ scale: String(scale) }}>
          <svg width={width} height={height} aria-hidden="true">
            {["flowing", "still"].map((name) => (
              <marker key={name} id={`${id}-${name}`} class={name} refX="4" refY="2.5" markerWidth="5" markerHeight="5" orient="auto">
                <path d="M0,0L5,2.5L0,5z" />
              </marker>
            ))}
            {placed?.arrows.map(({ path }, i) => {
              const name = flow(arrows[i]?.isFlowing);
              return <path key={i} class={`arrow ${name}`} d={path} marker-end={`url(#${id}-${name})`} />;
            })}
          </svg>
          {boxes.map(({ id, content }) => (
            <div key={id} class="box" style={at(placed?.boxes.get(id))}>
              {content}
            </div>
          ))}
          {arrows.map(({ label }, i) => (
            <div key={i} class="edge" hidden={!label} style={at(placed?.arrows[i]?.label)}>
              {label}
            </div>
          ))}
        </div>
      </div>
    </div>
  );
}
