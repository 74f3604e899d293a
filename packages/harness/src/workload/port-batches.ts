// Gives a workload's client the batches of the Redis port, and counts the requests that they send (docs/contributing/testing.md, "Programs").
import { decodeBundle, type Program, type RawClient, slotOf } from '@quorate/protocol'
import { Batcher } from '@quorate/redis'
import type { Timers } from '@quorate/runtime'

/** The clients of a run share one. It stays empty in a run without Redis workloads. */
export type BatchTally = Record<string, number>

export function createBatcher(client: RawClient, timers: Timers, tally: BatchTally): Batcher {
  const count = (name: string, isSo: boolean): void => {
    if (isSo) tally[name] = (tally[name] ?? 0) + 1
  }
  const countBundle = ({ body }: Program): void => {
    const programs = decodeBundle(body) ?? []
    count('bundles', programs.length > 1)
    count('bundles of several slots', new Set(programs.map(({ key }) => slotOf(key))).size > 1)
    count(
      'bundles with ordered programs',
      programs.some(({ followsPrevious }) => followsPrevious),
    )
  }
  return new Batcher(
    {
      shardOf: (slot) => client.shardOf(slot),
      flush: () => client.flush(),
      writeInOrder: (writes, isShared) => client.writeInOrder(writes, isShared),
      readRaw: (keys) => {
        count('shared reads', keys.length > 1)
        return client.readRaw(keys)
      },
      runProgram: (program) => {
        countBundle(program)
        return client.runProgram(program)
      },
    },
    timers,
  )
}
