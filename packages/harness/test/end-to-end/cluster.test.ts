// Compares clients and a whole cluster in this process, under virtual time, with a sequential model. A failure prints seed, path
// and `replayPath`: put all three into `replay` to run just that case again.
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { judgeHistory } from '../../src/shared/check/judge.ts'
import type { Outcome } from '../../src/shared/store/client.ts'
import { Cluster, clusterCommands, heal, KEYS } from '../support/cluster-commands.ts'
import { type Answered, ClusterModel } from '../support/cluster-model.ts'

const replay: { readonly seed?: number; readonly path?: string; readonly replayPath?: string } = {}
/** Few runs, as the start of a cluster takes longer than many commands. */
const RUNS = 4
const COMMANDS_MAX = 40
/** After this time a failure is reported as it is, and not shrunk further: a busy machine would take too long. */
const TIME_LIMIT_MS = 45_000

describe('a cluster under crashes and partitions', () => {
  it('clients see a linearizable history under any sequence of crashes and partitions', async () => {
    const { replayPath, ...parameters } = replay
    const commands = fc.commands(clusterCommands, {
      maxCommands: COMMANDS_MAX,
      size: 'max',
      ...(replayPath === undefined ? {} : { replayPath }),
    })
    await fc.assert(
      fc.property(fc.nat(1_000_000), commands, async (seed, chosen) => {
        const cluster = new Cluster(seed)
        const model = new ClusterModel()
        await cluster.start()
        await fc.asyncModelRun(() => ({ model, real: cluster }), chosen)
        heal(cluster)
        await cluster.untilServed()
        for (const key of KEYS) model.answered(await cluster.execute([{ client: 0, key, f: 'get' }]))
        expect(cluster.world.violations).toEqual([])
        expect(judgeHistory(cluster.history)).toEqual([])
      }),
      { numRuns: RUNS, plugins: [fc.interruptAfterTimeLimit(TIME_LIMIT_MS)], ...parameters },
    )
  })
})

it('the test cluster notices that an operation has ended even if no later event occurs', async () => {
  const cluster = new Cluster(0)
  await cluster.start()
  for (const { name } of cluster.nodes.machines) cluster.nodes.crashNode(name, { powerLoss: false })
  // The second operation ends a moment after the first, and nothing happens after it.
  const answered = await cluster.execute([1, 0].map((client) => ({ client, key: KEYS[0] ?? '', f: 'get' })))
  expect(answered.map(({ outcome }) => outcome.type)).toEqual(['fail', 'fail'])
})

describe('the model', () => {
  const nothing = { value: null, version: null }
  const ok = (changed: Partial<Outcome>): Outcome => ({
    type: 'ok',
    applied: false,
    seen: null,
    position: null,
    shard: 1,
    error: null,
    ...changed,
  })
  const set = (argument: string, outcome: Partial<Outcome> = {}): Answered => ({
    planned: { f: 'set', key: 'k', argument, expectedVersion: null },
    outcome: ok({ applied: true, seen: { value: argument, version: 1 }, ...outcome }),
  })
  const get = (value: string | null, version = 1): Answered => ({
    planned: { f: 'get', key: 'k', argument: null, expectedVersion: null },
    outcome: ok({ seen: value === null ? nothing : { value, version } }),
  })
  const explained = (...steps: readonly (readonly Answered[])[]) => {
    const model = new ClusterModel()
    for (const step of steps) model.answered(step)
  }
  const lost = { type: 'info', applied: false, seen: null } as const

  it('the model accepts any order of concurrent operations, and rejects other orders', () => {
    explained([set('a'), get(null)], [get('a')])
    explained([get('a'), set('a')], [get('a')])
    expect(() => explained([set('a')], [get(null)])).toThrow('no order explains')
    expect(() => explained([set('a')], [get('a', 2)])).toThrow('no order explains')
  })

  it('the model lets an unknown operation apply late, once or never, and never applies a failed operation', () => {
    explained([set('a')], [set('b', lost)], [get('a')], [get('b', 2)])
    explained([set('a')], [set('b', lost)], [get('a')], [get('a')])
    expect(() => explained([set('a')], [set('b', lost)], [get('b', 2)], [get('a')])).toThrow(
      'no order explains',
    )
    expect(() => explained([set('a')], [set('b', { ...lost, type: 'fail' })], [get('b')])).toThrow(
      'no order explains',
    )
  })
})
