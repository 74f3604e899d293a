// Tools for tests of watches in the simulated world of `near-world.ts`.
import type { Watch, WatchEvent } from '@quorate/client'
import { type ShardChange, slotOf } from '@quorate/protocol'
import { expect } from 'vitest'
import type { NearWorld, Program } from './near-world.ts'

/** A loop over a watch. */
export class Listener {
  readonly watch: Watch
  readonly events: WatchEvent[] = []
  /** Resolves when the loop has ended. */
  readonly done: Promise<void>

  constructor(watch: Watch) {
    this.watch = watch
    this.done = (async () => {
      for await (const event of watch) this.events.push(event)
    })()
  }

  get lines(): string[] {
    return this.events.map((event) => {
      if (event.type === 'set') return `${event.key}=${String(event.value).slice(0, 20)}`
      return event.type === 'gone' ? `${event.key} ${event.why}` : event.type
    })
  }

  /** Returns the cursor of an event; a negative place counts from the end. */
  cursorAt(place: number): string {
    const event = this.events.at(place)
    return event !== undefined && 'cursor' in event ? event.cursor : expect.fail(`no change at ${place}`)
  }

  /** Returns the values that each key was set to, in the order in which they were reported. */
  get values(): Record<string, unknown[]> {
    const values: Record<string, unknown[]> = {}
    for (const event of this.events) if (event.type === 'set') (values[event.key] ??= []).push(event.value)
    return values
  }
}

export async function listen(near: NearWorld, watch: Watch): Promise<Listener> {
  await near.wait(watch.ready)
  return new Listener(watch)
}

/** Waits until the loop has had as many events as there are lines, and compares them. */
export async function expectLines(
  near: NearWorld,
  listener: Listener,
  lines: readonly string[],
): Promise<void> {
  await near.world.time.run(10_000, () => listener.events.length >= lines.length, 5)
  expect(listener.lines).toEqual(lines)
}

export async function changeShards(near: NearWorld, shards: ShardChange): Promise<void> {
  const answer = new Promise((resolve) =>
    near.leader(0).operate({ do: 'change', change: { shards } }, resolve),
  )
  expect(await near.wait(answer)).toMatchObject({ ok: true })
}

export const slotOfKey = (key: string): number => slotOf(Buffer.from(key))

export const shardOfKey = ({ cache }: Program, key: string): number =>
  cache.shardMap().slots[slotOfKey(key)] ?? 0

/** Moves the slots of the keys, and waits until the program's map says so and the move has ended. */
export async function moveKeys(
  near: NearWorld,
  program: Program,
  keys: readonly string[],
  to: number,
): Promise<void> {
  await changeShards(near, {
    do: 'move',
    to,
    slots: [...new Set(keys.map(slotOfKey))].toSorted((a, b) => a - b),
  })
  await near.until(
    () => keys.every((key) => shardOfKey(program, key) === to) && near.cluster.slotMoves().length === 0,
  )
}

/** Counts each key up, again and again. The function returned stops that, and resolves with the values that each key has had. */
export function countUp(
  near: NearWorld,
  { cache }: Program,
  keys: readonly string[],
): () => Promise<Record<string, number[]>> {
  const run = { goesOn: true }
  const loops = keys.map(async (key) => {
    const values: number[] = []
    while (run.goesOn) {
      values.push(await cache.incr(key, 1, { timeout: 30_000 }))
      await new Promise<void>((resolve) => near.world.time.timers.after(40, resolve))
    }
    return [key, values] as const
  })
  return async () => {
    run.goesOn = false
    return Object.fromEntries(await near.wait(Promise.all(loops)))
  }
}

/** Lets nothing pass between these hosts and all others that `isOther` names. */
export function sever(
  { world }: NearWorld,
  hosts: readonly string[],
  isOther: (host: string) => boolean = () => true,
): void {
  const severs = (from: string, to: string): boolean =>
    hosts.includes(from) && !hosts.includes(to) && isOther(to)
  world.hub.partition((from, to) => severs(from, to) || severs(to, from))
}
