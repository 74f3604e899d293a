// A Zipf distribution, for loads with a few hot keys. Rank r has the weight 1 / r^s.

/** Returns a function that samples zero-based ranks. `draw` must be uniform in [0, 1). */
export function zipf(count: number, s: number, draw: () => number): () => number {
  const upTo = new Float64Array(count)
  let sum = 0
  for (let rank = 0; rank < count; rank++) {
    sum += 1 / (rank + 1) ** s
    upTo[rank] = sum
  }
  return () => {
    const wanted = draw() * sum
    let low = 0
    let high = count - 1
    while (low < high) {
      const middle = (low + high) >> 1
      if ((upTo[middle] ?? 0) > wanted) high = middle
      else low = middle + 1
    }
    return low
  }
}
