// Places the boxes and arrows of a graph, with dagre. Pure.
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel, type Point } from "@dagrejs/dagre";

export interface Size {
  width: number;
  height: number;
}

export interface Shape {
  boxes: (Size & { id: string })[];
  /** The size is that of the label. */
  arrows: (Size & { from: string; to: string })[];
}

export interface Placement extends Size {
  /** The top left corner of each box. */
  boxes: Map<string, Point>;
  /** In the order of the shape's arrows. `label` is the centre of the label. */
  arrows: { path: string; label: Point }[];
}

const MARGIN = 16;

/** Each curve leaves a point and reaches the next in the direction of the data. */
function curveThrough(points: Point[], isDownward: boolean): string {
  const steps = points.map(({ x, y }, i) => {
    const from = points[i - 1];
    if (!from) return `M${x},${y}`;
    const [midX, midY] = [(from.x + x) / 2, (from.y + y) / 2];
    return isDownward ? `C${from.x},${midY} ${x},${midY} ${x},${y}` : `C${midX},${from.y} ${midX},${y} ${x},${y}`;
  });
  return steps.join("");
}

export function place({ boxes, arrows }: Shape, isDownward: boolean): Placement {
  const hasLabels = arrows.some(({ width }) => width > 0);
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>({ multigraph: true });
  // Aligned to the top, the inputs of a tall graph are on the first screen.
  const align = boxes.length > 12 ? "UL" : undefined;
  const ranksep = hasLabels ? 52 : isDownward ? 40 : 96;
  graph.setGraph({ rankdir: isDownward ? "TB" : "LR", align, nodesep: 12, edgesep: 12, ranksep, marginx: MARGIN, marginy: MARGIN });
  for (const { id, width, height } of boxes) graph.setNode(id, { width, height });
  // dagre puts the later of two siblings first.
  for (const [i, { from, to, width, height }] of [...arrows.entries()].reverse()) graph.setEdge(from, to, { width, height, labelpos: "c" }, String(i));
  layout(graph, { useDynamic: false });

  // The point of a box that is this many halves of its width and height from its centre.
  const pointOf = (id: string, right: number, down: number): Point => {
    const { x = 0, y = 0, width, height } = graph.node(id);
    return { x: x + (right * width) / 2, y: y + (down * height) / 2 };
  };
  const sideOf = (id: string, side: 1 | -1) => (isDownward ? pointOf(id, 0, side) : pointOf(id, side, 0));
  return {
    width: graph.graph().width ?? 0,
    height: graph.graph().height ?? 0,
    boxes: new Map(boxes.map(({ id }) => [id, pointOf(id, -1, -1)])),
    arrows: arrows.map(({ from, to, width, height }, i) => {
      const { points = [], x = 0, y = 0 } = graph.edge(from, to, String(i));
      // Without a label, an arrow between neighbours needs no point on its way.
      const inner = points.length === 3 && width === 0 ? [] : points.slice(1, -1);
      // It runs straight through its own label, and so keeps clear of the others.
      const through = [-1, 1].map((side) => (isDownward ? { x, y: y + (side * height) / 2 } : { x: x + (side * width) / 2, y }));
      const via = inner.flatMap((point) => (width > 0 && point.x === x && point.y === y ? through : [point]));
      return { path: curveThrough([sideOf(from, 1), ...via, sideOf(to, -1)], isDownward), label: { x, y } };
    }),
  };
}
