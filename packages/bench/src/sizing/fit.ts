// Fits a sum of terms to measurements.

/** Far more iterations than a formula with four terms needs to converge. */
const ROUNDS = 5_000
/** A term is dropped if it contributes less than this fraction to every measurement. */
const CONTRIBUTION_MIN = 0.005

/**
 * Uses coordinate descent to find a factor for each column of `terms`, such that each row's weighted sum approximates its measurement. It
 * minimises the squared relative errors, because small clusters matter as much as large ones. Factors are kept non-negative, because no
 * cost shrinks with size and noise could otherwise produce formulas that extrapolate below zero.
 */
export function fit(terms: readonly (readonly number[])[], measured: readonly number[]): number[] {
  // Skip measurements of zero, for which the relative error is undefined.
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
