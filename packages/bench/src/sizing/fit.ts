// Fits a sum of terms to measurements.

/** Far more than four terms need. */
const ROUNDS = 5_000
/** A term is left out if it explains less than this share of every measurement. */
const CONTRIBUTION_MIN = 0.005

/**
 * Returns a factor for each column of `terms`, so that each row's sum is near its measurement. It minimises the squares of the relative
 * errors, as a small cluster matters as much as a large one. No factor is negative, because nothing gets cheaper with more of it: noise would
 * otherwise give formulas that fall below zero beyond the measured sizes. The method is coordinate descent.
 */
export function fit(terms: readonly (readonly number[])[], measured: readonly number[]): number[] {
  // A measurement of zero has no relative error.
  const rows = terms.flatMap((row, at) => {
    const value = measured[at] ?? 0
    return value > 0 ? [row.map((term) => term / value)] : []
  })
  const factors = (terms[0] ?? []).map(() => 0)
  const columns = factors.map((_, at) => rows.map((row) => row[at] ?? 0))
  // The normal equations, one for each factor.
  const equations = columns.map((column) => ({
    products: columns.map((other) => sumOfProducts(column, other)),
    sum: column.reduce((sum, term) => sum + term, 0),
  }))
  for (let round = 0; round < ROUNDS; round++)
    equations.forEach(({ products, sum }, at) => {
      const step = (sum - sumOfProducts(products, factors)) / (products[at] || 1)
      factors[at] = Math.max(0, (factors[at] ?? 0) + step)
    })
  return factors.map((factor, at) =>
    columns[at]?.some((term) => factor * term >= CONTRIBUTION_MIN) ? factor : 0,
  )
}

export const sumOfProducts = (left: readonly number[], right: readonly number[]): number =>
  left.reduce((sum, value, at) => sum + value * (right[at] ?? 0), 0)
