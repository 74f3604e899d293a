// The flow of a connection that has no competitors.
import type { CommandFlow } from '@quorate/protocol'

export const unthrottledFlow = (): CommandFlow => ({
  heldMs: 0,
  useToken: () => {},
  mayBegin: () => true,
  begin: () => 0,
  end: () => {},
  close: () => {},
})
