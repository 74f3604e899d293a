// A plan is only for nodes that know it: an older one would skip it in the meta group's log, and lose it for all if it came to lead.
import { type MetaState, noPlan, noSlotRecord, type PlanRecord, planRecord } from '@quorate/cluster'
import {
  emptyPlan,
  LEVEL,
  LEVEL_MIN,
  limits,
  type OperationAnswer,
  type PlanChange,
  serializePlan,
} from '@quorate/protocol'
import { createRealTimers, createSeededRandom } from '@quorate/runtime'
import { describe, expect, it } from 'vitest'
import { dirId, mapOf } from '../../../../cluster/test/placement-world.ts'
import { NodeViews } from '../../../src/control/members/node-views.ts'
import { LevelRaiser } from '../../../src/control/members/level-raiser.ts'
import { OperationExecutor } from '../../../src/control/members/operation-executor.ts'
import { Placement } from '../../../src/control/members/placement.ts'
import { PlanHolder } from '../../../src/control/members/plan-holder.ts'
import { defaultSettings } from '../../../src/base/settings.ts'

const MIB = 1_048_576

const planOf = (epoch: number, paused: boolean) => planRecord(epoch, serializePlan({ ...emptyPlan, paused }))

/** Returns what was proposed, and the refusal, where nodes 2 and 3 know these levels; null: the node is away. */
async function changed(
  known: readonly (number | null)[],
  plan = noPlan,
  change: PlanChange = { paused: true },
  shardAnswer?: Promise<OperationAnswer>,
) {
  const self = dirId(1)
  const levelOf = (node: string): number | null => known[node === dirId(2) ? 0 : 1] ?? null
  const isActive = (node: string): boolean => levelOf(node) !== null
  const map = { ...mapOf(3, [[1, 2, 3]]), slots: new Uint32Array(limits.slots).fill(1) }
  const state = { open: true, map, plan, slots: noSlotRecord } as MetaState
  const proposed: string[] = []
  const settings = defaultSettings
  const peerHealth = { isActive, isEligible: isActive, eligibilityOf: () => 'fit' as const }
  const nodes = new NodeViews({ self, peerHealth })
  const levelRaiser = new LevelRaiser({
    self,
    nodes,
    map: { map },
    plan: { record: { ...plan, plan: { ...plan.plan, level: LEVEL } } },
    level: { min: LEVEL_MIN, needed: LEVEL_MIN, supported: LEVEL },
    meta: { leaderState: null },
    pairs: { acceptor: { levelOf }, reaches: () => false },
    router: { operate: () => expect.fail('no raise is due') },
    event: () => {},
  })
  for (let ms = 0; ms < 3_000; ms += limits.heartbeatMs) levelRaiser.tick()
  const forecast = { maxBytesLeast: 30 * MIB, bytes: 5, entries: 1, ms: 100 }
  const executor = new OperationExecutor({
    settings,
    timers: createRealTimers(),
    random: createSeededRandom(1),
    nodes,
    level: { min: LEVEL_MIN },
    levelRaiser,
    placement: new Placement({ self, settings, nodes }),
    map: { node: () => null, nodeOf: () => null },
    replicas: { get: () => undefined },
    meta: {
      state,
      request: async (command) => {
        const text = 'textFor' in command ? command.textFor(state) : null
        return text === null ? 0 : proposed.push(text)
      },
    },
    router: {
      operate: async () => shardAnswer ?? { ok: true, view: null, forecast },
      queryMove: () => expect.fail('nothing moves'),
    },
  })
  const answer = await executor.execute({ do: 'change', change })
  const seen = await executor.execute({ do: 'view', change })
  const codeOf = (one: OperationAnswer): string => (one.ok ? 'ok' : one.code)
  const unknownShards = seen.ok ? seen.view?.forecast?.unknownShards : undefined
  return { code: codeOf(answer), proposed: proposed.length, seen: codeOf(seen), unknownShards }
}

describe('a change of the plan', () => {
  it.each<readonly [string, readonly (number | null)[], string]>([
    ['a level is raised if every node supports it', [LEVEL, LEVEL], 'ok'],
    ['raising the level does not wait for an unreachable node', [LEVEL, null], 'ok'],
    ['raising the level is refused while a node is too old', [LEVEL, LEVEL - 1], 'MIXED_VERSIONS'],
  ])('%s', async (_, known, code) => {
    for (const plan of [noPlan, planOf(7, false)])
      expect(await changed(known, plan, { level: LEVEL })).toEqual({
        code,
        proposed: code === 'ok' ? 1 : 0,
        // What would be refused is not shown either.
        seen: code,
      })
  })

  it('below the lowest level, every plan change is refused while a node is too old', async () => {
    for (const change of [{ paused: true }, { shards: { do: 'add' } }, { maxBytes: 0 }] as const)
      expect(await changed([LEVEL_MIN - 1, LEVEL], noPlan, change)).toMatchObject({
        code: 'MIXED_VERSIONS',
        proposed: 0,
      })
  })

  it('a node that has missed the raise does not block later changes', async () => {
    const raised = planRecord(7, serializePlan({ ...emptyPlan, level: LEVEL_MIN }))
    expect(await changed([LEVEL_MIN - 1, LEVEL], raised)).toMatchObject({ code: 'ok', proposed: 1 })
  })
})

describe('changes of maxBytes', () => {
  it('a maxBytes below what the shards or their pinned entries need is refused as UNSAFE', async () => {
    const codes = [0, 11 * MIB, 13 * MIB, 30 * MIB].map(async (maxBytes) => {
      const { code, proposed } = await changed([LEVEL, LEVEL], noPlan, { maxBytes })
      return [code, proposed]
    })
    expect(await Promise.all(codes)).toEqual([
      ['ok', 1],
      ['UNSAFE', 0],
      ['UNSAFE', 0],
      ['ok', 1],
    ])
  })

  it('raising maxBytes is accepted even if pinned entries still exceed their share', async () => {
    const before = planRecord(7, serializePlan({ ...emptyPlan, level: LEVEL, maxBytes: 13 * MIB }))
    const codeOf = async (maxBytes: number): Promise<string> =>
      (await changed([LEVEL, LEVEL], before, { maxBytes })).code
    expect([await codeOf(12 * MIB), await codeOf(14 * MIB)]).toEqual(['UNSAFE', 'ok'])
  })
})

interface File {
  bytes: Uint8Array | null
}

const noFile = (): File => ({ bytes: null })

function holderOf(file: File, heard: (record: PlanRecord) => void = () => {}): PlanHolder {
  const holder = new PlanHolder({
    storage: {
      readFile: () => file.bytes,
      writeFile: async (_name, bytes) => {
        file.bytes = bytes
      },
    },
    halt: (error) => expect.fail(error.message),
  })
  holder.onChange(heard)
  holder.load()
  return holder
}

describe("a node's copy of the plan", () => {
  it.each([2, LEVEL])(
    'a plan of level %i is stored on disk, so a restarted node knows the level before it hears a leader',
    (level) => {
      const file = noFile()
      const record = planRecord(5, serializePlan({ ...emptyPlan, level }))
      holderOf(file).offer(record)
      expect(holderOf(file).record).toEqual(record)
    },
  )

  it('a plan with tokens is stored on disk until a leader sends another plan, even with a lower epoch after a recovery', async () => {
    const file = noFile()
    const first = holderOf(file)
    first.offer(planOf(5, false))
    expect(file.bytes).toBe(null)
    const token = { name: 'one', hash: 'a', rights: ['read' as const], prefixes: [] }
    const withToken = planRecord(6, serializePlan({ ...emptyPlan, tokens: [token] }))
    first.offer(withToken)
    const again = holderOf(file)
    expect(again.record).toEqual(withToken)
    // Freshly recovered replicated state is older than the file; a leader is trusted whatever its index.
    again.offer(planOf(4, true))
    expect([again.isFromDisk, again.record]).toEqual([true, withToken])
    again.offer(planOf(4, true), true)
    await Promise.resolve()
    expect([again.isFromDisk, again.record.epoch]).toEqual([false, 4])
    again.offer(planOf(3, true), true)
    expect(again.record.epoch).toBe(4)
    expect(holderOf(file).record).toEqual(planOf(4, true))
    file.bytes = new Uint8Array([1, 2, 3])
    expect(holderOf(file).record.epoch).toBe(0)
  })

  it("a node's plan is never replaced by an older plan", () => {
    const heard: number[] = []
    const holder = holderOf(noFile(), ({ epoch }) => heard.push(epoch))
    for (const epoch of [5, 4, 5, 9]) holder.offer(planOf(epoch, epoch === 9))
    holder.offer(planRecord(10, serializePlan({ ...emptyPlan, paused: true, level: LEVEL + 1 })))
    expect(heard).toEqual([5, 9, 10])
    expect(holder.record.plan.paused).toBe(true)
  })
})

describe('while a shard has no leader', () => {
  const limited = planRecord(7, serializePlan({ ...emptyPlan, maxBytes: 96 * MIB }))
  const refused = Promise.resolve<OperationAnswer>({ ok: false, code: 'NO_LEADER', message: '' })
  const silent = new Promise<OperationAnswer>(() => {})
  it.each<readonly [string, PlanChange, Promise<OperationAnswer>, string]>([
    ['a raise of the limit succeeds', { maxBytes: 128 * MIB }, refused, 'ok'],
    ['a split does not wait for the shard', { shards: { do: 'split', shard: 1 } }, silent, 'ok'],
    ['a lower limit is refused', { maxBytes: 64 * MIB }, refused, 'UNSAFE'],
  ])('%s', async (_, change, answer, code) => {
    expect(await changed([LEVEL, LEVEL], limited, change, answer)).toMatchObject({
      code,
      seen: code,
      unknownShards: code === 'ok' ? [1] : undefined,
    })
  })
})
