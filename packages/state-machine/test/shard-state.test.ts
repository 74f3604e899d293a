// Properties of the whole state machine, compared with the naive model.
import type { Command } from '@quorate/protocol'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { ShardScenarioRun } from './support/run-scenario.ts'
import { commandsEntry, GROUP, StateTestReplica } from './support/replica.ts'
import { allKeys, allSteps, clientSteps, foundSome, unservedKey } from './support/scenario.ts'

/** From a window of one, with which nearly every sweep asks the store, to one that holds everything. */
const windows = fc.constantFrom(1, 2, 5, 1_000)
const hotSizes = fc.constantFrom(0, 100, 400, 1_000_000)

describe('the state of a shard', () => {
  test('a shard answers every command and read as the reference model does', async () => {
    await fc.assert(
      fc.property(clientSteps, hotSizes, windows, (steps, hotBytesMax, window) => {
        const run = new ShardScenarioRun(hotBytesMax, window)
        for (const step of steps) run.step(step)
        run.finish([...allKeys, unservedKey])
      }),
      { numRuns: runsOf(100) },
    )
  })

  test('C11 E7 E8 rule 27: checkpoints, restarts, duplicates and delayed reads change neither answers nor state', async () => {
    await fc.assert(
      fc.property(allSteps, hotSizes, windows, (steps, hotBytesMax, window) => {
        const run = new ShardScenarioRun(hotBytesMax, window)
        for (const step of steps) run.step(step)
        run.finish([...allKeys, unservedKey])
      }),
      { numRuns: runsOf(150) },
    )
  })

  test('two shards have the same hash if and only if they are in the same state', async () => {
    const hashes = new Map<string, string>()
    const canonicals = new Map<string, string>()
    await fc.assert(
      fc.property(allSteps, hotSizes, windows, (steps, hotBytesMax, window) => {
        const run = new ShardScenarioRun(hotBytesMax, window)
        run.watchStates((canonical, hash) => {
          expect(hashes.get(canonical) ?? hash).toBe(hash)
          expect(canonicals.get(hash) ?? canonical).toBe(canonical)
          hashes.set(canonical, hash)
          canonicals.set(hash, canonical)
        })
        for (const step of steps) run.step(step)
      }),
      { numRuns: 75 },
    )
    expect(hashes.size).toBeGreaterThan(400)
  })

  test('the state hash differs if the same entries have different versions', () => {
    const hashes = [
      [0, 1],
      [1, 0],
    ].map((order) => {
      const replica = new StateTestReplica(0)
      replica.append(commandsEntry(1_000, foundSome(4)))
      replica.append(commandsEntry(1_000, { kind: 'openSession', group: GROUP, notAfter: 9e9 }))
      const commands = order.map((which, at): Command => {
        const key = allKeys[which] ?? unservedKey
        return { op: 'incr', sequence: at + 1, notAfter: 9e9, key, by: 1 }
      })
      const session = { group: GROUP, version: 1 }
      replica.append(
        commandsEntry(1_000, { kind: 'commands', group: GROUP, session, ackedUpTo: 0, commands }),
      )
      // The answers differ too. Without them, only the entries can make the difference.
      replica.append(commandsEntry(1_000, { kind: 'closeSession', group: GROUP, session }))
      return replica.state.stateHash()
    })
    expect(new Set(hashes).size).toBe(2)
  })
})
