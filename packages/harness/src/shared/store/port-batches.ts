// Gives a workload's client the batches of the Redis port, and counts the requests that they send.
//
// Programs go through the `Batcher` of the port, without its sockets, and a run's summary counts their bundles. In the simulator, pages
// have 96 to 256 bytes. Most seeds leave a node so little memory that it fetches rows, and `--slot-moves` mostly moves the three slots in
// use, one at a time.
import { decodeBundle, type Program, type RawClient, slotOf } from '@quorate/protocol'
import { Batcher } from '@quorate/redis'
import type { PacerDeps } from '@quorate/runtime'

/** The clients of a run share one. It stays empty in a run without Redis workloads. */
export type BatchTally = Record<string, number>

export function createBatcher(client: RawClient, deps: PacerDeps, tally: BatchTally): Batcher {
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
      writeInOrder: (writes, isShared, isAborted) => client.writeInOrder(writes, isShared, isAborted),
      readRaw: (keys) => {
        count('shared reads', keys.length > 1)
        return client.readRaw(keys)
      },
      runProgram: (program: Program) => {
        countBundle(program)
        return client.runProgram(program)
      },
    },
    deps,
  )
}
