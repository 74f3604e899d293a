// The shares of a node that has no peers.
import type { NodeEvent } from '../../src/event.ts'
import type { PortSharesParts } from '../../src/shares/port-shares.ts'
import { Shares } from '../../src/shares/shares.ts'

/** For tests with one client, which never waits. */
const unused: PortSharesParts = {
  now: () => 0,
  timers: { after: () => ({ cancel: () => {} }) },
  turn: { at: () => {} },
}

export const bareShares = (parts = unused, event: (event: NodeEvent) => void = () => {}): Shares =>
  new Shares({
    ...parts,
    event,
    self: '',
    map: { map: null },
    nodes: { knows: () => false },
    pairs: { send: () => {} },
  })
