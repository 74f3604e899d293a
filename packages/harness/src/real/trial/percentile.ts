/** Returns the value at the given quantile (0 to 1), or 0 if `values` is empty. */
export function percentile(values: readonly number[], quantile: number): number {
  const sorted = Float64Array.from(values).toSorted()
  return sorted[Math.max(0, Math.ceil(sorted.length * quantile) - 1)] ?? 0
}
