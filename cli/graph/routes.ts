/** A point relative to the layout direction. */
export interface LanePoint {
  readonly along: number;
  readonly across: number;
}

/** A box's range along the layout direction, and its centre across it. */
export interface Extent {
  readonly begin: number;
  readonly end: number;
  readonly middle: number;
}

/** A row or column of boxes. Arrows only change lanes between ranks. */
export interface Rank {
  readonly begin: number;
  readonly end: number;
}

/** Clearance after a rank, in pixels. */
const gap = 6;

/** Groups boxes with the same centre. @param gapBefore Clearance before a rank. */
export function ranksOf(boxes: readonly Extent[], gapBefore: number): Rank[] {
  const ranks = Map.groupBy(boxes, ({ begin, end }) => Math.round((begin + end) / 2));
  return [...ranks.values()].map((similar) => ({
    begin: Math.min(...similar.map(({ begin }) => begin)) - gapBefore,
    end: Math.max(...similar.map(({ end }) => end)) + gap,
  }));
}

/**
 * Routes an arrow so that it runs straight past boxes and through its label.
 *
 * @param between One point in each rank that the arrow crosses.
 * @param label The label's centre and half its length.
 */
export function routeOf(
  from: Extent,
  to: Extent,
  between: readonly LanePoint[],
  label: LanePoint & { readonly half: number },
  ranks: readonly Rank[],
): LanePoint[] {
  const rankAt = (along: number): Rank | undefined =>
    ranks.find(({ begin, end }) => begin < along && along < end);
  const start = { along: from.end, across: from.middle };
  const end = { along: to.begin, across: to.middle };
  const isAtLabel = ({ along }: LanePoint): boolean => Math.abs(along - label.along) <= label.half;
  const leave = rankAt(start.along)?.end ?? start.along;
  const reach = rankAt(end.along)?.begin ?? end.along;
  const lanes = between
    .filter(({ along }) => along > leave && along < reach)
    .filter((place) => !isAtLabel(place))
    .flatMap((place) => straight(place, rankAt(place.along)));
  const atLabel = straight(label, { begin: label.along - label.half, end: label.along + label.half });
  const inner = [...lanes, ...atLabel].toSorted((one, other) => one.along - other.along);
  return [start, { ...start, along: leave }, ...inner, { ...end, along: reach }, end].filter(
    (place, index, all) => index === 0 || place.along > (all[index - 1]?.along ?? 0),
  );
}

function straight({ across, along }: LanePoint, rank: Rank | undefined): LanePoint[] {
  if (rank === undefined) return [{ along, across }];
  return [
    { along: rank.begin, across },
    { along: rank.end, across },
  ];
}
