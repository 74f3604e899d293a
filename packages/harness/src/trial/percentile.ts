/** Returns the value that this share of them does not exceed; 0 if there are none. */
export function percentile(values: readonly number[], quantile: number): number {
  const sorted = Float64Array.from(values).toSorted()
  return sorted[Math.max(0, Math.ceil(sorted.length * quantile) - 1)] ?? 0
}
