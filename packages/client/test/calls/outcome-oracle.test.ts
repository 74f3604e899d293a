// Compares operations whose attempts meet random fates with what the outcome table says (docs/guide/consistency.md, "Outcomes").
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { ReceivedRequest, FakeNode, ScriptedResponse } from '../support/fake-cluster.ts'
import { type Scripted, createScripted, ending, open, refused } from '../support/scripted.ts'

/** The fate of one attempt. With `Late` it is executed, or refused, some time after the client gave it up. */
type Fate =
  | { readonly type: 'answer' }
  | { readonly type: 'executeAndLose' | 'executeAndCut' | 'executeAndSayOpen' | 'executeAndExpire' }
  | { readonly type: 'lose' | 'cut' | 'sayOpen' }
  | { readonly type: 'expire' }
  | { readonly type: 'late'; readonly afterMs: number; readonly response: 'silent' | 'cut' | 'sayOpen' }
  | {
      readonly type: 'refuse'
      readonly code:
        | 'NOT_LEADER'
        | 'OVERLOADED'
        | 'NO_LEADER'
        | 'WRONG_SHARD'
        | 'DISK_FULL'
        | 'REPLICA_STOPPED'
    }

const fates: fc.Arbitrary<Fate> = fc.oneof(
  fc.constantFrom<Fate>(
    { type: 'answer' },
    { type: 'executeAndLose' },
    { type: 'executeAndCut' },
    { type: 'executeAndSayOpen' },
    { type: 'executeAndExpire' },
    { type: 'lose' },
    { type: 'cut' },
    { type: 'sayOpen' },
    { type: 'expire' },
  ),
  fc.record({
    type: fc.constant('late' as const),
    afterMs: fc.integer({ min: 0, max: 4_000 }),
    response: fc.constantFrom('silent', 'cut', 'sayOpen'),
  }),
  fc.record({
    type: fc.constant('refuse' as const),
    code: fc.constantFrom(
      'NOT_LEADER',
      'OVERLOADED',
      'NO_LEADER',
      'WRONG_SHARD',
      'DISK_FULL',
      'REPLICA_STOPPED',
    ),
  }),
)

type Outcome = 'ok' | 'not-done' | 'unknown'
type Seen = 'applied' | 'refused' | 'open'

/** Lets an attempt meet its fate. Returns what the node says, and what the client can know. */
function meet(
  fate: Fate,
  received: ReceivedRequest,
  node: FakeNode,
  scripted: Scripted,
): readonly [ScriptedResponse, Seen] {
  const { cluster } = scripted
  const group = cluster.group(1)
  // The node that is asked becomes the leader, so that only the fate decides.
  group.leader = node.address
  const execute = (): void => {
    if (received.type === 'write') cluster.apply(group, received.section)
  }
  const forgetSessions = (): void => group.sessions.clear()
  switch (fate.type) {
    case 'answer':
      return ['serve', 'applied']
    case 'expire':
      forgetSessions()
      return ['serve', 'refused']
    case 'executeAndExpire':
      execute()
      forgetSessions()
      return ['silent', 'open']
    case 'executeAndLose':
      return ['apply', 'open']
    case 'executeAndCut':
      return ['applyAndCut', 'open']
    case 'executeAndSayOpen':
      execute()
      return [open(), 'open']
    case 'lose':
      return ['silent', 'open']
    case 'cut':
      return ['cut', 'open']
    case 'sayOpen':
      return [open(), 'open']
    case 'late':
      cluster.time.timers.after(fate.afterMs, execute)
      return [fate.response === 'sayOpen' ? open() : fate.response, 'open']
    case 'refuse':
      return [refused(fate.code), 'refused']
  }
}

/**
 * With a ttl an `incr` is two commands on the wire (`CommandSequence`). Its outcome is as honest, and never is one of the two executed
 * alone.
 */
test.each([undefined, 60_000])(
  'E2 E3 E4 incr with ttl %s applies at most once and reports a true outcome, whatever happens to its attempts',
  async (ttl) => {
    await fc.assert(
      fc.property(fc.array(fates, { minLength: 1, maxLength: 8 }), fates, async (script, last) => {
        const scripted = await createScripted({ timeout: 900 })
        const { cluster, cache } = scripted
        const seen: { readonly known: Seen; readonly at: number }[] = []
        cluster.script = (received, node) => {
          if (received.type !== 'write' || received.section.kind !== 'commands') {
            cluster.group(1).leader = node.address
            return 'serve'
          }
          const [response, known] = meet(script[seen.length] ?? last, received, node, scripted)
          seen.push({ known, at: cluster.time.nowMs + LATENCY_MS })
          return response
        }
        const startedAt = cluster.time.nowMs
        const end = await cluster.time.until(ending(cache.incr('key', 1, { ttl })))
        const endedAt = cluster.time.nowMs
        expect(endedAt - startedAt).toBeLessThanOrEqual(904)
        // Frames that are still under way, in either direction, arrive now.
        await cluster.time.run(6_000)

        const actual: Outcome = 'ok' in end ? 'ok' : end.outcome
        // The client may or may not have heard replies that arrived as the operation ended.
        const observedBefore = (at: number): Seen[] =>
          seen.map((attempt) => (attempt.at <= at ? attempt.known : 'open'))
        expect([
          outcomeOf(observedBefore(endedAt)),
          outcomeOf(observedBefore(endedAt - LATENCY_MS)),
        ]).toContain(actual)
        const entry = cluster.group(1).entries.get('key')
        const count = entry?.value.type === 'integer' ? entry.value.integer : 0
        expect(allowedCounts[actual]).toContain(count)
        // Either both commands of a count with a ttl were executed, or neither.
        expect([count === 0, (entry?.expiresAt ?? 0) > 0]).toEqual([
          entry === undefined,
          entry !== undefined && ttl !== undefined,
        ])
      }),
      { numRuns: 100 },
    )
  },
)

/** Latency of the fake cluster, each way. */
const LATENCY_MS = 1

/** Returns the outcome that follows from what is known of all attempts. */
function outcomeOf(attempts: readonly Seen[]): Outcome {
  if (attempts.includes('applied')) return 'ok'
  return attempts.every((attempt) => attempt === 'refused') ? 'not-done' : 'unknown'
}

/** How often an operation of each outcome may have been executed, once none of its frames is under way any more. */
const allowedCounts = { ok: [1], 'not-done': [0], unknown: [0, 1] } as const
