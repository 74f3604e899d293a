// Formats sizes, durations and counts for people.

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

export function humanBytes(value: number | null): string {
  if (value === null) return '–'
  const power = value < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(value) / 10))
  const scaled = value / 1024 ** power
  return `${scaled < 10 && power > 0 ? scaled.toFixed(1) : scaled.toFixed(0)} ${units[power] ?? ''}`
}

/** Formats an approximate duration, such as `8 s`, `3 min` or `2.5 h`. */
export function humanDuration(ms: number): string {
  if (ms < 90_000) return `${Math.max(1, Math.round(ms / 1000))} s`
  return ms < 5_400_000 ? `${Math.round(ms / 60_000)} min` : `${(ms / 3_600_000).toFixed(1)} h`
}

/** Formats a count with its noun, such as `1 shard`, `2 shards`, `2 keys` or `2 entries`. */
export const pluralize = (count: number, one: string): string =>
  `${count} ${count === 1 ? one : `${one.replace(/(?<![aeiou])y$/, 'ie')}s`}`
