// Compares two rates that were measured alternately on a noisy machine, and gives a confidence interval for their ratio.

export interface PairedRatio {
  /** The geometric mean of the pairs' ratios. */
  readonly mean: number
  /** `min` and `max` lie two standard errors from the mean. With about thirty pairs or more, that is the 95 % confidence interval. */
  readonly min: number
  readonly max: number
}

/**
 * Returns the ratio of the first rate of each pair to the second.
 * @throws RangeError for fewer than two pairs, because their variance is undefined.
 */
export function pairedRatio(pairs: readonly (readonly [number, number])[]): PairedRatio {
  const { length } = pairs
  if (length < 2) throw new RangeError(`a ratio needs at least two pairs, got ${length}`)
  const logs = pairs.map(([first, second]) => Math.log(first / second))
  const mean = logs.reduce((sum, log) => sum + log, 0) / length
  const variance = logs.reduce((sum, log) => sum + (log - mean) ** 2, 0) / (length - 1)
  const margin = 2 * Math.sqrt(variance / length)
  return { mean: Math.exp(mean), min: Math.exp(mean - margin), max: Math.exp(mean + margin) }
}
