// The random choices of the `loads` workload: how the rows behave, and how the clients reach the cluster.
import type { LoaderPlan } from '../check/load-history.ts'
import type { SeededRandom } from '../seeded-random.ts'

export const TIMEOUT_MS = 1_000
const HALF_MS = TIMEOUT_MS / 2

/** Returns the loader of a row's next call. `loads` is the number of the row's loads so far. */
type Loaders = (random: SeededRandom, loads: number) => LoaderPlan

export const QUICK_LOADER_MS_MAX = 30

const quickMs = (random: SeededRandom): number => random.between(1, QUICK_LOADER_MS_MAX)
/** A quarter of the slow loaders need the most that the promise allows. */
const slowMs = (random: SeededRandom): number =>
  random.chance(0.25) ? HALF_MS : random.between(100, HALF_MS)
const anyMs = (random: SeededRandom): number => (random.chance(0.5) ? quickMs(random) : slowMs(random))
const hung: LoaderPlan = { ends: 'value', afterMs: Infinity }

export type RowKind =
  | 'quick'
  | 'slow'
  | 'missing'
  | 'failing'
  | 'hung'
  | 'overlong'
  | 'erratic'
  | 'unreliable'

export const loadersOf: Readonly<Record<RowKind, Loaders>> = {
  quick: (random) => ({ ends: 'value', afterMs: quickMs(random) }),
  slow: (random) => ({ ends: 'value', afterMs: slowMs(random) }),
  missing: (random) => ({ ends: 'nothing', afterMs: random.between(100, 350) }),
  failing: (random) => ({ ends: 'error', afterMs: random.between(100, 350) }),
  hung: (random, loads) => (loads === 0 ? hung : { ends: 'value', afterMs: anyMs(random) }),
  overlong: (random) => ({ ends: 'value', afterMs: random.between(1.1, 1.5) * TIMEOUT_MS }),
  erratic: (random) =>
    random.chance(0.1) ? hung : { ends: random.pick(['value', 'nothing', 'error']), afterMs: anyMs(random) },
  // The first load succeeds, so that `staleIfError` has a value to serve.
  unreliable: (random, loads) => {
    if (loads === 0 || random.chance(0.1)) return { ends: 'value', afterMs: quickMs(random) }
    return random.chance(0.1) ? hung : { ends: 'error', afterMs: anyMs(random) }
  },
}

export const ROW_KINDS = Object.keys(loadersOf) as readonly RowKind[]

export interface RowPlan {
  readonly kind: RowKind
  /** Whether the call names the row's tag, or the loader adds it. */
  readonly tagging: 'none' | 'declared' | 'added'
  readonly ttlMs: number
  readonly hasStaleIfError: boolean
  /** The probability that a client changes the row instead of reading it. */
  readonly changeProbability: number
}

export function drawRow(kind: RowKind, random: SeededRandom): RowPlan {
  const hasStaleIfError = kind === 'unreliable' || (kind === 'erratic' && random.chance(0.5))
  const isCached = kind === 'quick' || kind === 'slow'
  return {
    kind,
    tagging: random.pick(['none', 'none', 'declared', 'added']),
    ttlMs: hasStaleIfError ? 150 : 60_000,
    hasStaleIfError,
    changeProbability: isCached ? 0.12 : random.pick([0, 0, 0.05]),
  }
}

/** A `starting` client is a new process with `lazy`, which gets no answer at first. */
export type Reach = 'healthy' | 'slow' | 'starting' | 'away'
export const REACHES: readonly Reach[] = ['healthy', 'healthy', 'healthy', 'slow', 'slow', 'starting', 'away']

/** Returns a round trip from 70 ms to beyond the timeout. Most are below a third of it, where each single request still succeeds. */
export const drawRoundTripMs = (random: SeededRandom): number =>
  random.chance(0.75) ? random.between(70, TIMEOUT_MS / 3) : random.between(TIMEOUT_MS / 3, 1.2 * TIMEOUT_MS)

/** Deals the items in random order and then starts over, so that a short run meets most of them. */
export function* deal<Item>(items: readonly Item[], random: SeededRandom): Generator<Item, never> {
  for (;;) yield* random.shuffle([...items])
}
