// The share of a connection beside which nobody else asks.
import type { CommandShare } from '@quorate/protocol'

export const wholeShare = (): CommandShare => ({
  heldMs: 0,
  useToken: () => {},
  mayBegin: () => true,
  begin: () => 0,
  end: () => {},
  close: () => {},
})
