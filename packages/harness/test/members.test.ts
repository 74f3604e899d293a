import type { Cache } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { expect, it } from 'vitest'
import type { RealLab } from '../src/lab/real-lab.ts'
import { members } from '../src/nemesis/members.ts'
import type { RealContext } from '../src/nemesis/nemesis.ts'
import type { Store } from '../src/store/store.ts'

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

  readonly context: RealContext = {
    lab: { machines: [] as RealLab['machines'] } as RealLab,
    store: { connect: async () => this.#connect() } as unknown as Store,
    random: createSeededRandom(1),
    claim: () => null,
    whole: async () => {},
  }

  #connect(): object {
    this.connections += 1
    const change = (drained: string | null) => async () => {
      const refusal = this.refusals.shift()
      if (refusal?.outcome !== 'not-done') this.drained = drained
      if (refusal !== undefined) throw refusal
      return {}
    }
    const admin = {
      view: async () => {
        const left = this.replicas.get(this.drained ?? '') ?? 0
        if (this.drained !== null) this.replicas.set(this.drained, Math.max(0, left - 1))
        return { nodes: [...this.replicas].map(([name, replicas]) => ({ name, replicas, drained: false })) }
      },
      drain: (name: string) => change(name)(),
      undrain: () => change(null)(),
    }
    const close = async (): Promise<void> => {
      this.connections -= 1
    }
    return { cache: { admin, close } as unknown as Cache }
  }
}

const refusal = (outcome: 'not-done' | 'unknown'): QuorateError =>
  new QuorateError('NO_LEADER', outcome, 'no')

it('a node that hosts replicas is emptied, and let in again', async () => {
  const cluster = new FakeCluster()
  const fault = await members.strike(cluster.context)
  expect(fault?.machines).toEqual(['n1'])
  expect(await fault?.proof()).toBe('1 of 3 replicas moved')
  cluster.refusals.push(refusal('not-done'), refusal('unknown'))
  await fault?.heal()
  expect(cluster).toMatchObject({ drained: null, connections: 0 })
})

it('a refused change is no fault, and one whose answer was lost may be', async () => {
  const cluster = new FakeCluster()
  cluster.refusals.push(refusal('not-done'))
  expect(await members.strike(cluster.context)).toBeNull()
  expect(cluster.connections).toBe(0)
  cluster.refusals.push(refusal('unknown'))
  expect(await members.strike(cluster.context)).not.toBeNull()
})
