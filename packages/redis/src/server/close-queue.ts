// Spreads the closing of idle connections over turns of the event loop. A client that exits closes all its connections at once, and
// thousands in one turn would cause an election (docs/correctness.md, rule 20).

/** Closing this many takes about 15 ms. */
const CLOSES_PER_TURN = 256

/** Invariant: it is empty unless `closes` has reached its limit. */
const waiting: (() => void)[] = []
/** The closes of this turn. Unless it is 0, `endTurn` is scheduled. */
let closes = 0

/** Calls `close` at once, or in a later turn if this one has closed many connections. */
export function scheduleClose(close: () => void): void {
  if (closes === CLOSES_PER_TURN) return void waiting.push(close)
  if (closes === 0) setImmediate(endTurn)
  closes += 1
  close()
}

function endTurn(): void {
  closes = 0
  for (const close of waiting.splice(0, CLOSES_PER_TURN)) scheduleClose(close)
}
