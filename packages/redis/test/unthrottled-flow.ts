// The share of a connection beside which nobody else asks.
import type { CommandFlow } from '@quorate/protocol'

export const unthrottledFlow = (): CommandFlow => ({
  heldMs: 0,
  useToken: () => {},
  mayBegin: () => true,
  begin: () => 0,
  end: () => {},
  close: () => {},
})
