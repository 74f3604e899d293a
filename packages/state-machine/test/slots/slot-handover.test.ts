// Single steps of moves (docs/internals/shards.md, "Moving slots").
import { type Answer, type MoveStep, type SlotDigest, slotOf, type StagedEntry } from '@quorate/protocol'
import { describe, expect, test } from 'vitest'
import { GROUP } from '../support/replica.ts'
import { ShardScenarioRun } from '../support/run-scenario.ts'

const keys = ['{t}1', '{t}2', '{t}3', '{t}4'].map((key) => new TextEncoder().encode(key))
const slots = keys.slice(0, 1).map(slotOf)

function step(
  run: ShardScenarioRun,
  name: MoveStep,
  move: number,
  digests: readonly SlotDigest[] = [],
): Answer | undefined {
  const isAccept = digests.length > 0
  const [[answer] = []] = run.append(0, {
    kind: 'move',
    group: GROUP,
    step: name,
    move,
    slots,
    digests,
    lastVersion: isAccept ? 100 : 0,
    clock: isAccept ? 5_000 : 0,
  })
  return answer
}

describe('arriving slots', () => {
  const entry = (version: number, expiresAt = 0): StagedEntry => ({
    key: keys[0] ?? new Uint8Array(0),
    version,
    value: { type: 'integer', integer: 7 },
    expiresAt,
    pinned: false,
  })
  const stage = (run: ShardScenarioRun, ...entries: StagedEntry[]): unknown =>
    run.append(0, { kind: 'stage', group: GROUP, move: 11, entries, absent: [] })

  /** Returns the seal of a slot with this entry. */
  function sealOf(sealed: StagedEntry): SlotDigest {
    const run = new ShardScenarioRun(0, 3, [])
    step(run, 'expect', 11)
    stage(run, sealed)
    return run.model.sealOf(slots[0] ?? 0)
  }

  test("rule 24: an arriving slot is served once it matches the source's digest, and continues its version and clock", () => {
    const run = new ShardScenarioRun(0, 3, [])
    step(run, 'expect', 11)
    stage(run, entry(40))
    // A copy from before the freeze has as many entries.
    const seal = sealOf(entry(41))
    expect(step(run, 'accept', 11, [seal])).toMatchObject({ result: { holds: [] } })
    stage(run, entry(41))
    expect(run.replica.state.stats).toMatchObject({ slots: 0, keys: 0, unservedBytes: 4 + 9 + 64 })
    expect(step(run, 'accept', 11, [seal])).toMatchObject({
      result: { holds: slots },
      position: { version: 100, t: 5_000 },
    })
    expect(run.replica.state.stats).toMatchObject({ slots: 1, keys: 1, unservedBytes: 0 })
    expect(run.replica.state.slotOwner(slots[0] ?? 0)).toMatchObject({ state: 'owned', epoch: 11 })
  })
})

describe('thawed slots', () => {
  // In a window of one there is no room to set four deadlines aside.
  test.each([
    [1, 'no'],
    [1, 'a'],
    [1_000, 'no'],
    [1_000, 'a'],
  ])(
    'rule 22: a frozen and thawed slot keeps all its deadlines, with a window of %d and %s checkpoint in between',
    (window, checkpoint) => {
      const run = new ShardScenarioRun(0, window, keys)
      const commands = keys.map((key, at) => {
        const [value, condition] = [{ type: 'integer', integer: at } as const, { type: 'always' } as const]
        return {
          op: 'set',
          sequence: at + 1,
          notAfter: 1e9,
          key,
          value,
          condition,
          ttl: 100 * at + 100,
        } as const
      })
      const session = { group: GROUP, version: 1 }
      run.append(0, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands })
      step(run, 'freeze', 11)
      if (checkpoint === 'a') run.replica.checkpoint()
      run.append(250, { kind: 'sweep', group: GROUP, limit: 9 })
      expect(run.replica.state.removals).toEqual([])
      // A leader waits for none of them.
      const { state } = run.replica
      for (let scan = state.lookAhead(); scan !== null; scan = state.lookAhead())
        scan.complete(run.replica.scan(scan))
      expect(state.earliestDeadline).toBeNull()
      step(run, 'thaw', 11)
      run.append(0, { kind: 'sweep', group: GROUP, limit: 9 })
      expect(run.replica.state.removals).toHaveLength(2)
      run.append(250, { kind: 'sweep', group: GROUP, limit: 9 })
      expect(run.replica.state.removals).toHaveLength(2)
    },
  )
})
