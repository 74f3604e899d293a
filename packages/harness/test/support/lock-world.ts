// What the scenarios of locks share.
import type { Lock, LockOptions } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import { onTestFinished } from 'vitest'
import { NearWorld, type Program } from './near-world.ts'

export const NAME = '{job}lock'
export const TTL = 8_000

/** A call of `lock` that may still be waiting. */
export interface Wait {
  lock: Lock | null
  error: unknown
  /** Virtual ms at which the call ended. */
  endedAt: number
}

let faultFree: Promise<NearWorld> | null = null

/** Returns the one cluster of all tests that hurt no node, as a start takes longer than most of them. */
export const faultFreeWorld = (): Promise<NearWorld> => (faultFree ??= NearWorld.start())

/** Starts a program that ends with the test, and leaves no lock behind. */
export async function programIn(near: NearWorld): Promise<Program> {
  const program = await near.program()
  onTestFinished(async () => {
    if (near !== (await faultFree) || !program.process.alive) return
    program.process.resume()
    await near.wait(program.cache.close())
  })
  return program
}

/** Returns a cluster in which `holder` holds the lock, and a second program. With options the cluster is the test's own. */
export async function holding(
  options?: Parameters<typeof NearWorld.start>[0],
): Promise<{ near: NearWorld; holder: Program; other: Program; lock: Lock }> {
  const near = await (options === undefined ? faultFreeWorld() : NearWorld.start(options))
  const [holder, other] = [await programIn(near), await programIn(near)]
  return { near, holder, other, lock: await near.wait(holder.cache.lock(NAME, { ttl: TTL })) }
}

/** Asks for the lock, and lets enough time pass for the request to arrive. */
export async function queue(near: NearWorld, { cache }: Program, options: LockOptions = {}): Promise<Wait> {
  const wait: Wait = { lock: null, error: null, endedAt: Infinity }
  void cache
    .lock(NAME, { ttl: TTL, ...options })
    .then(
      (lock) => (wait.lock = lock),
      (error: unknown) => (wait.error = error),
    )
    .then(() => (wait.endedAt = near.world.time.nowMs))
  await near.pass(30)
  return wait
}

/** Returns how long it takes from now until the call has ended, ms. */
export async function timeUntilEnd(near: NearWorld, wait: Wait): Promise<number> {
  const since = near.world.time.nowMs
  await near.until(() => wait.endedAt < Infinity)
  return wait.endedAt - since
}

/** Queues one call of each program, in order. Each gives the lock back at once, and adds its number to the returned list. */
export async function lineUp(near: NearWorld, programs: readonly Program[]): Promise<number[]> {
  const served: number[] = []
  for (const [number, { cache }] of programs.entries()) {
    void cache.lock(NAME, { ttl: TTL }, () => served.push(number))
    await near.pass(30)
  }
  return served
}

export const lockSlot = slotOf(new TextEncoder().encode(NAME))

/** Returns the shard that serves the lock. */
export const shardOfLock = (near: NearWorld): number =>
  [1, 2].find((group) => near.leader(group).slotOwner(group, lockSlot)?.state === 'owned') ?? 0

export async function moveLock(near: NearWorld): Promise<void> {
  const to = 3 - shardOfLock(near)
  await near.until(() => near.cluster.slotMoves().length === 0)
  const change = { shards: { do: 'move', to, slots: [lockSlot] } } as const
  near.cluster.metaLeader()?.operate({ do: 'change', change }, () => {})
  await near.until(() => shardOfLock(near) === to)
}

/** Returns the commit index of the shard's log. */
export const logIndex = (near: NearWorld): number =>
  near
    .leader()
    .status()
    ?.shards.find(({ group }) => group === 1)?.commitIndex ?? Number.NaN
