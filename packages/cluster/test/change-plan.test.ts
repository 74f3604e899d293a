// What operators ask for comes from outside: whatever it is, it becomes a plan that every node can read, or is refused.
import {
  emptyPlan,
  type ClusterPlan,
  limits,
  parsePlan,
  type PlanChange,
  serializePlan,
} from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changePlan, pendingMoves } from '../src/index.ts'
import { dirId, mapOf, upTo } from './placement-world.ts'

const map = mapOf(40, [
  [1, 2, 3],
  [1, 2, 3],
])

/** Takes text, as it comes from a client: some of its objects could not be written down in a program. */
const change = (json: string): ReturnType<typeof changePlan> =>
  changePlan(map, emptyPlan, JSON.parse(json) as PlanChange)

const codeOf = (json: string): string => {
  const result = change(json)
  return 'code' in result ? result.code : 'changed'
}

describe('changes of the plan', () => {
  it.each([
    ['{"constructor":{"copies":7}}', 'BAD_REQUEST'],
    ['{"__proto__":{"copies":7}}', 'BAD_REQUEST'],
    ['{"toString":1}', 'BAD_REQUEST'],
    ['{"preferLeaders":"zone=a"}', 'BAD_REQUEST'],
    ['{"preferLeaders":{}}', 'BAD_REQUEST'],
    ['{"preferLeaders":{"zone":null}}', 'BAD_REQUEST'],
    ['{"preferLeaders":{"zone":"a"}}', 'BAD_REQUEST'],
    [
      '{"preferLeaders":{"zone":"a","disk":"ssd"},"labels":{"n1":{"zone":"a"},"n2":{"disk":"ssd"}}}',
      'BAD_REQUEST',
    ],
    ['{"preferLeaders":{"zone":"a"},"labels":{"n1":{"zone":"a"}}}', 'changed'],
    ['{"preferLeaders":null}', 'changed'],
    ['{"drain":[{"toString":1}]}', 'UNKNOWN_NODE'],
    ['{"moves":[{"group":{"toString":1},"nodes":["n1"]}]}', 'UNKNOWN_SHARD'],
    ['{"moves":[{"group":0,"nodes":["n1"]}]}', 'UNKNOWN_SHARD'],
    ['{"labels":{"n1":{"__proto__":"a"}}}', 'BAD_REQUEST'],
    ['{"bytesPerSecond":1000}', 'BAD_REQUEST'],
    ['{"bytesPerSecond":-1}', 'BAD_REQUEST'],
    ['{"bytesPerSecond":0}', 'changed'],
    ['{"bytesPerSecond":1048576}', 'changed'],
    ['{"redis":{"standalone":"on"}}', 'BAD_REQUEST'],
    ['{"redis":{"standalone":false}}', 'BAD_REQUEST'],
    ['{"redis":{"policy":"allkeys-lru"}}', 'BAD_REQUEST'],
    ['{"redis":{"policies":{"15":"allkeys-lru"}}}', 'BAD_REQUEST'],
    ['{"redis":{"policies":{"16":"allkeys-lfu"}}}', 'BAD_REQUEST'],
    ['{"redis":{"lockPrefixes":[""]}}', 'BAD_REQUEST'],
    ['{"redis":{"lockPrefixes":[]}}', 'changed'],
  ])('the plan change %s is answered with %s', (json, code) => expect(codeOf(json)).toBe(code))

  it('holdUpgrade stores the level that the plan has after the change', () => {
    const stored = (json: string) =>
      parsePlan(serializePlan((change(json) as { plan: ClusterPlan }).plan)).heldLevel
    expect(
      ['{"holdUpgrade":true}', '{"holdUpgrade":false}', '{"holdUpgrade":true,"level":2}'].map(stored),
    ).toEqual([emptyPlan.level, 0, 2])
    expect(codeOf('{"holdUpgrade":"yes"}')).toBe('BAD_REQUEST')
  })

  it('a change of the Redis settings keeps the settings and policies that it omits', () => {
    const redis = { standalone: true, policies: { 16: 'allkeys-lru' }, lockPrefixes: ['lock:'] } as const
    const result = changePlan(map, { ...emptyPlan, redis }, { redis: { policies: { 17: 'volatile-lru' } } })
    expect(result).toMatchObject({
      plan: { redis: { ...redis, policies: { 16: 'allkeys-lru', 17: 'volatile-lru' } } },
    })
    expect(changePlan(map, { ...emptyPlan, redis }, { paused: true })).toMatchObject({ plan: { redis } })
  })

  it('a plan change with deeply nested lists as node names is refused', () => {
    const deep = '['.repeat(50_000) + ']'.repeat(50_000)
    expect(codeOf(`{"drain":[${deep}]}`)).toBe('UNKNOWN_NODE')
  })

  it('a move that names more nodes than a group can have is refused', () => {
    const order = (count: number): string =>
      JSON.stringify({ moves: [{ group: 1, nodes: upTo(count).map((at) => `n${at}`) }] })
    const most = limits.configurationReplicas / 2
    expect([codeOf(order(most)), codeOf(order(most + 1))]).toEqual(['changed', 'BAD_REQUEST'])
  })

  it('the plan keeps only the last move that is ordered for each shard', () => {
    const nodes = (at: number): string[] => [`n${at}`]
    const moves = [1, 2, 1].map((group, at) => ({ group, nodes: nodes(at + 1) }))
    const result = change(JSON.stringify({ moves }))
    if ('code' in result) throw new Error(result.message)
    expect(pendingMoves(map, result.plan)).toEqual([
      { group: 1, nodes: [dirId(3)] },
      { group: 2, nodes: [dirId(2)] },
    ])
  })

  it('changePlan never throws, and every plan that it makes can be serialized and parsed', async () => {
    const field = fc.oneof(
      fc.constantFrom('copies', 'paused', 'movesAtOnce', 'drain', 'undrain', 'labels', 'moves', 'valueOf'),
      fc.string(),
    )
    const name = fc.oneof(fc.constantFrom('n1', 'n2', dirId(3)), fc.jsonValue())
    const labels = fc.dictionary(fc.constantFrom('n1', 'n2', 'x'), fc.dictionary(fc.string(), fc.jsonValue()))
    const move = fc.record({ group: fc.oneof(fc.nat(3), fc.jsonValue()), nodes: fc.array(name) })
    const value = fc.oneof(fc.jsonValue(), fc.nat(100), fc.array(name), labels, fc.array(move))
    await fc.assert(
      fc.property(fc.dictionary(field, value), (given) => {
        const result = change(JSON.stringify(given))
        const plan = 'plan' in result ? result.plan : emptyPlan
        expect(parsePlan(serializePlan(plan))).toEqual(plan)
      }),
      { numRuns: 200 },
    )
  })
})
