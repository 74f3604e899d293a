// Holds back a leaving node until the replicas that replace its own are ready (docs/internals/shards.md, "Rolling replacement").
import type { NodeEvent } from '../event.ts'
import type { NodeDeps } from './node-deps.ts'

const POLL_MS = 100

/** Also resolves after `timeoutMs`, and once `isActive` returns false. */
export async function waitForReplacements(
  { copies, now, timers }: Pick<NodeDeps, 'copies' | 'now' | 'timers'>,
  timeoutMs: number,
  isActive: () => boolean,
  event: (event: NodeEvent) => void,
): Promise<void> {
  const awaited = (): readonly number[] => (isActive() ? copies.awaited() : [])
  const deadline = now() + timeoutMs
  let hasLogged = false
  for (let groups = awaited(); groups.length > 0 && now() < deadline; groups = awaited()) {
    if (!hasLogged) event({ code: 'stop_waits', groups, atMostMs: timeoutMs })
    hasLogged = true
    await new Promise<void>((resolve) => {
      timers.after(POLL_MS, resolve)
    })
  }
}
