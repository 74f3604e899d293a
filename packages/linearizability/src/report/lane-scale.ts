// Maps timestamps to horizontal positions in a timeline drawing.

const NS_PER_MS = 1_000_000
const TICKS_MAX = 10
/** The minimum space for a tick label, as a fraction of the width. */
const LABEL_WIDTH_FRACTION = 0.065

export interface Tick {
  /** The horizontal position, from 0 to 1. */
  readonly at: number
  readonly label: string
}

export interface LaneScale {
  readonly from: number
  readonly to: number
  /** Returns the position of a timestamp, clamped to the range 0 to 1. */
  readonly at: (moment: number) => number
  /** Labelled with the time since `from`. */
  readonly ticks: readonly Tick[]
}

/** Returns a scale on which distance is proportional to time. */
export function linearScale(from: number, to: number): LaneScale {
  const at = (moment: number): number => (Math.min(Math.max(moment, from), to) - from) / (to - from)
  const step = stepOf((to - from) / TICKS_MAX)
  const ticks = Array.from({ length: Math.floor((to - from) / step) + 1 }, (_, tick) => ({
    at: at(from + tick * step),
    label: formatOffset(tick * step),
  }))
  return { from, to, at, ticks }
}

/** Returns a scale that spaces the given timestamps evenly, which makes the order of a few operations easy to see. */
export function ordinalScale(moments: readonly number[], from: number, to: number): LaneScale {
  const known = [...new Set([from, ...moments, to])].toSorted((left, right) => left - right)
  const at = (moment: number): number => {
    const next = known.findIndex((one) => one >= moment)
    if (next <= 0) return next === 0 ? 0 : 1
    const [before, after] = [known[next - 1] ?? from, known[next] ?? to]
    return (next - 1 + (moment - before) / (after - before)) / (known.length - 1)
  }
  const ticks: Tick[] = []
  for (const moment of known.slice(0, -1))
    if (at(moment) - (ticks.at(-1)?.at ?? -1) >= LABEL_WIDTH_FRACTION)
      ticks.push({ at: at(moment), label: formatOffset(moment - from) })
  return { from, to, at, ticks }
}

/** Rounds `min` up to the series 1, 2, 5, 10, 20, 50, ... */
function stepOf(min: number): number {
  const power = 10 ** Math.floor(Math.log10(min))
  return ([1, 2, 5].find((digit) => digit * power >= min) ?? 10) * power
}

/** Formats nanoseconds as ms or seconds, with up to five significant digits. */
function formatOffset(ns: number): string {
  const ms = Number((ns / NS_PER_MS).toPrecision(5))
  return ms < 1_000 ? `+${ms} ms` : `+${Number((ms / 1_000).toPrecision(5))} s`
}
