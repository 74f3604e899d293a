// Lets clients write below the level, as the previous release did.
import { onTestFinished, vi } from 'vitest'
import { ClusterLevel } from '../../src/control/members/cluster-level.ts'

/** Call it before the nodes start. Their shards take `has` earlier than this replaces it, and so still see the true level. */
export function serveBelowLevel(): void {
  const planChanged: ClusterLevel['planChanged'] = Reflect.get(ClusterLevel.prototype, 'planChanged')
  const spy = vi.spyOn(ClusterLevel.prototype, 'planChanged').mockImplementation(function (
    this: ClusterLevel,
    record,
  ) {
    Object.assign(this, { has: () => true })
    planChanged.call(this, record)
  })
  onTestFinished(() => spy.mockRestore())
}
