// Human-readable formatting of numbers and times.

const counts = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })

export const formatCount = (count: number): string => counts.format(count)

/** A non-breaking space, which keeps a number and its unit on the same line. */
const NBSP = '\u{A0}'

/** Formats a duration with two or three significant digits: "0.42 ms", "874 ms", "3.9 s", "12 min 5 s". */
export function formatDuration(ms: number): string {
  if (ms < 10) return `${Number(ms.toPrecision(2))}${NBSP}ms`
  if (Math.round(ms) < 1_000) return `${Math.round(ms)}${NBSP}ms`
  if (Math.round(ms / 100) < 600) return `${(ms / 1_000).toFixed(1)}${NBSP}s`
  const seconds = Math.round(ms / 1_000)
  const [hours, minutes] = [Math.floor(seconds / 3_600), Math.floor(seconds / 60) % 60]
  return hours > 0 ? `${hours}${NBSP}h ${minutes}${NBSP}min` : `${minutes}${NBSP}min ${seconds % 60}${NBSP}s`
}

/** Formats a time since the start of the run in seconds, to match the report's diagrams: "67.4 s". */
export const formatTimestamp = (ms: number, digits: number = 1): string =>
  `${(ms / 1_000).toFixed(digits)}${NBSP}s`

/** Formats a count with its noun: "1 fault", "3 faults". */
export const plural = (count: number, noun: string): string =>
  `${formatCount(count)} ${noun}${count === 1 ? '' : 's'}`
