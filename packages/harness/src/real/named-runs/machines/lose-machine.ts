// Kills all nodes on one machine while a client is writing. Afterwards every shard must be available and have all acknowledged writes.
import { type Cache, connect } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import type { MachineDeployment } from './deployment.ts'

const TIMEOUT_MS = 20_000
const WRITERS = 32
/** Each shard must acknowledge at least this many writes before the kill, and the same number of new writes after the kill. */
const WRITES_EACH = 20

/** Resolves with the violations. */
export async function loseMachine(deployment: MachineDeployment, cache: Cache): Promise<string[]> {
  const { slots } = cache.shardMap()
  const acknowledged: string[] = []
  /**
   * The number of acknowledged writes per shard. Counting restarts with a new map at the kill, and writes that started earlier are still
   * counted in the old map.
   */
  let counts = new Map<number | undefined, number>()
  let [started, isWriting] = [0, true]
  const write = async (): Promise<void> => {
    for (;;) {
      if (!isWriting) return
      const [key, counted] = [`key-${started++}`, counts]
      // Failed writes are ignored, because they carry no guarantee. A shard on which all writes fail is detected by its low count.
      const isDone = await cache.set(key, key, { timeout: TIMEOUT_MS }).then(
        () => true,
        () => false,
      )
      if (!isDone) continue
      acknowledged.push(key)
      const shard = slots[slotOf(Buffer.from(key))]
      counted.set(shard, (counted.get(shard) ?? 0) + 1)
    }
  }
  const served = (): number => [...counts.values()].filter((count) => count >= WRITES_EACH).length
  const untilServed = () => waitFor(() => served() === deployment.shards || null, TIMEOUT_MS)

  const writers = Promise.all(Array.from({ length: WRITERS }, write))
  const wasServed = await untilServed()
  await deployment.machines[0]?.kill()
  const killedMs = performance.now()
  counts = new Map()
  await untilServed()
  const tookMs = performance.now() - killedMs
  isWriting = false
  await writers

  printLine(
    `a machine died: ${served()} of ${deployment.shards} shards are served, after ${tookMs.toFixed()} ms`,
  )
  const lost = await missing(deployment, acknowledged)
  printLine(`${lost.length} of ${acknowledged.length} acknowledged writes are lost`)
  return [
    ...(wasServed === null ? ['not all shards were served before the machine died'] : []),
    ...(served() < deployment.shards ? [`${deployment.shards - served()} shards are not served`] : []),
    ...(lost.length > 0 ? [`acknowledged writes were lost, for example ${lost[0]}`] : []),
  ]
}

/** Returns the keys that are missing, reading them through a new client that only knows the surviving nodes. */
async function missing(deployment: MachineDeployment, keys: readonly string[]): Promise<string[]> {
  const cache = await connect(deployment.addresses(), { timeout: TIMEOUT_MS })
  try {
    const lost: string[] = []
    const left = keys.values()
    const read = async (): Promise<void> => {
      for (const key of left) if ((await cache.get(key)) !== key) lost.push(key)
    }
    await Promise.all(Array.from({ length: WRITERS }, read))
    return lost
  } finally {
    await cache.close()
  }
}
