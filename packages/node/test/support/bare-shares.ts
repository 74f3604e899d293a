// The shares of a node that has no ticks of its own.
import { Shares, type SharesParts } from '../../src/shares/shares.ts'

/** The defaults are for tests with one client, which never waits. */
export const bareShares = (deps: Partial<SharesParts> = {}): Shares =>
  new Shares({ now: () => 0, turn: { at: () => {} }, event: () => {}, ...deps })
