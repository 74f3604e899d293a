// The share of a connection beside which nobody else asks.
import type { CommandShare } from '@quorate/protocol'

export const wholeShare = (): CommandShare => ({
  heldMs: 0,
  useToken: () => {},
  asksAlone: () => true,
  carryOut: (_size, run) => run(),
  close: () => {},
})
