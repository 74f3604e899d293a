import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import {
  BadFrameError,
  type ClusterPlan,
  emptyPlan,
  evictionPolicies,
  evictionPolicyOf,
  leaderPolicies,
  noSlotPlan,
  parsePlan,
  serializePlan,
  rights,
} from '../../src/index.ts'

const plan: fc.Arbitrary<ClusterPlan> = fc.record({
  level: fc.nat(),
  heldLevel: fc.constant(0),
  copies: fc.constantFrom(1, 3, 5),
  paused: fc.boolean(),
  movesAtOnce: fc.integer({ min: 1, max: 64 }),
  leaders: fc.constantFrom(...leaderPolicies),
  preferLeaders: fc.option(fc.dictionary(fc.string(), fc.string())),
  bytesPerSecond: fc.nat(),
  drained: fc.array(fc.string()),
  labels: fc.dictionary(fc.string(), fc.dictionary(fc.string(), fc.string())),
  moves: fc.array(fc.record({ group: fc.nat(), nodes: fc.array(fc.string(), { maxLength: 5 }) })),
  maxBytes: fc.option(fc.nat()),
  sessionSecret: fc.string(),
  redis: fc.record({
    standalone: fc.boolean(),
    policies: fc.dictionary(
      fc.integer({ min: 16, max: 31 }).map(String),
      fc.constantFrom(...evictionPolicies),
    ),
    lockPrefixes: fc.option(fc.array(fc.string())),
  }),
  tokens: fc.array(
    fc.record({
      name: fc.string(),
      hash: fc.string(),
      rights: fc.subarray([...rights]),
      prefixes: fc.array(fc.string()),
    }),
  ),
  slots: fc.option(
    fc.record({
      weights: fc.dictionary(fc.nat().map(String), fc.constantFrom(0.5, 2)),
      formerWeights: fc.dictionary(fc.nat().map(String), fc.constantFrom(0.5, 2)),
      lastShard: fc.nat(),
      leaving: fc.array(fc.nat()),
      orders: fc.array(fc.record({ to: fc.nat(), slots: fc.constantFrom([], [0], [1, 2, 16_383]) })),
      maxPauseMs: fc.nat(),
    }),
    { nil: noSlotPlan },
  ),
})

test('a plan survives serializing and parsing, including fields that this version does not know', async () => {
  await fc.assert(
    fc.property(plan, (one) => {
      expect(parsePlan(serializePlan(one))).toEqual(one)
      const later = { ...one, weights: [1, 2] }
      expect(parsePlan(serializePlan(later))).toEqual(later)
    }),
  )
})

test('a plan without slot settings serializes to the same text as in versions without slot moves', () => {
  const text =
    '{"level":1,"copies":3,"paused":false,"movesAtOnce":1,"bytesPerSecond":0,"drained":[],"labels":{},"moves":[]}'
  expect(serializePlan(emptyPlan)).toBe(text)
  expect(serializePlan(parsePlan(text))).toBe(text)
})

test('fields that are missing from a plan get their default values', () => {
  expect(parsePlan('{}')).toEqual(emptyPlan)
  expect(parsePlan('{"paused":true}')).toEqual({ ...emptyPlan, paused: true })
})

test('a database has the policy noeviction unless the plan names another', () => {
  const parsed = parsePlan('{"redis":{"policies":{"17":"allkeys-lru"}}}')
  expect([16, 17].map((database) => evictionPolicyOf(parsed, database))).toEqual([
    'noeviction',
    'allkeys-lru',
  ])
})

test.each([
  '',
  'null',
  '[]',
  '{"copies":2}',
  '{"movesAtOnce":0}',
  '{"preferLeaders":"zone=a"}',
  '{"drained":[1]}',
  '{"labels":{"a":1}}',
  '{"moves":[{}]}',
  '{"redis":{"standalone":1}}',
  '{"redis":{"policies":{"0":"allkeys-lru"}}}',
  '{"redis":{"policies":{"16":"allkeys-lfu"}}}',
  '{"redis":{"lockPrefixes":"lock:"}}',
  '{"slots":1}',
  '{"slots":{"weights":{"1":0}}}',
  '{"slots":{"orders":[{"to":1,"slots":[2,1]}]}}',
  '{"slots":{"orders":[{"to":1,"slots":[16384]}]}}',
])('parsePlan refuses the text %s', (text) => {
  expect(() => parsePlan(text)).toThrow(BadFrameError)
})
