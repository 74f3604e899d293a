import type { Cache } from '@quorate/client'
import { type PlanChange, QuorateError } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { RealOperator } from '../../../src/shared/nemesis/real-operator.ts'
import type { FaultContext } from '../../../src/shared/nemesis/fault.ts'
import { drain } from '../../../src/shared/nemesis/members.ts'
import type { Store } from '../../../src/shared/store/store.ts'

/** A cluster whose drained nodes lose a replica each time that somebody looks. */
class FakeCluster {
  readonly replicas = new Map([
    ['n1', 3],
    ['n2', 0],
  ])
  drained: string | null = null
  connections = 0
  /** Thrown by the next changes, one each. */
  readonly refusals: QuorateError[] = []

  readonly operator = new RealOperator({ connect: async () => this.#connect() } as unknown as Store, [])
  readonly context = {
    lab: { nowMs: () => 0, sleep: async () => {} },
    operator: this.operator,
  } as unknown as FaultContext

  #connect(): object {
    this.connections += 1
    const apply = async (change: PlanChange) => {
      const refusal = this.refusals.shift()
      if (refusal?.outcome !== 'not-done') this.drained = change.drain?.[0] ?? null
      if (refusal !== undefined) throw refusal
      return {}
    }
    const admin = {
      view: async () => {
        const left = this.replicas.get(this.drained ?? '') ?? 0
        if (this.drained !== null) this.replicas.set(this.drained, Math.max(0, left - 1))
        return { nodes: [...this.replicas].map(([name, replicas]) => ({ name, replicas, drained: false })) }
      },
      apply,
    }
    const close = async (): Promise<void> => {
      this.connections -= 1
    }
    return { cache: { admin, close } as unknown as Cache }
  }
}

const refusal = (outcome: 'not-done' | 'unknown'): QuorateError =>
  new QuorateError('NO_LEADER', outcome, 'no')

it('the drain fault empties a node that hosts replicas, and healing undrains the node', async () => {
  const cluster = new FakeCluster()
  expect(await drain.strike(cluster.context, { node: 'n2' })).toBeNull()
  const fault = await drain.strike(cluster.context, { node: 'n1' })
  expect(fault?.machines).toEqual(['n1'])
  expect(await fault?.proof()).toBe('1 of 3 replicas moved')
  cluster.refusals.push(refusal('not-done'), refusal('unknown'))
  await fault?.heal()
  await cluster.operator.close()
  expect(cluster).toMatchObject({ drained: null, connections: 0 })
})

it('a refused drain does not count as a fault, but a drain with an unknown outcome does', async () => {
  const cluster = new FakeCluster()
  cluster.refusals.push(refusal('not-done'))
  expect(await drain.strike(cluster.context, { node: 'n1' })).toBeNull()
  cluster.refusals.push(refusal('unknown'))
  expect(await drain.strike(cluster.context, { node: 'n1' })).not.toBeNull()
})
