// Fair queuing for a node that has no ticks of its own.
import { FairQueuing, type FairQueuingDeps } from '../../src/fairness/fair-queuing.ts'

/** The defaults are for tests with one client, which never waits. */
export const bareFairQueuing = (deps: Partial<FairQueuingDeps> = {}): FairQueuing =>
  new FairQueuing({ now: () => 0, turn: { at: () => {} }, event: () => {}, ...deps })
