// Takes a program's entries through a file, into the same cluster after a wipe or into another cluster.
import path from 'node:path'
import type { Client } from '@quorate/client'
import type { RestoreCounts } from '../../../cli/src/backup/restore-entries.ts'
import type { ImportCounts } from '../../../cli/src/files/import-entries.ts'
import { QuorateKeyv } from '../../../keyv/src/index.ts'
import { runCommand } from './command-line.ts'
import type { Call, Trip } from './program.ts'
import { ModelCluster, type Traveller } from './run-program.ts'

type Counts = Pick<ImportCounts, 'written' | 'tagged'>

export class RoundTrips implements Traveller {
  /** Every program begins here. */
  readonly home: ModelCluster
  readonly other: ModelCluster
  readonly #file: string

  private constructor(home: ModelCluster, other: ModelCluster, directory: string) {
    this.home = home
    this.other = other
    this.#file = path.join(directory, 'entries')
  }

  static async start(seed: number, directory: string): Promise<RoundTrips> {
    const home = await ModelCluster.start({ seed, nodes: 1, shards: 2 })
    const other = await ModelCluster.start({ seed: seed + 1, nodes: 1, shards: 1 })
    return new RoundTrips(home, other, directory)
  }

  /** Each cluster has a virtual time of its own, but the deadlines in a file need one wall clock. */
  async alignClocks(): Promise<void> {
    const worlds = [this.home.near, this.other.near]
    const nowMs = Math.max(...worlds.map(({ world }) => world.time.nowMs))
    for (const near of worlds) await near.pass(nowMs - near.world.time.nowMs)
  }

  targetOf(trip: Trip): ModelCluster {
    return trip.isToOtherCluster ? this.other : this.home
  }

  /** Keyv's keys exist only during the trip, because the model's listings and counts do not know them. */
  async travel({ method, operand }: Call, tagScope: string): Promise<object> {
    const trip = operand as Trip
    await withKeyv(this.home, trip, async (keyv) => {
      await keyv.set('trip:cleared', 'old')
      await keyv.clear()
      await keyv.set('trip:kept', 'new')
    })
    const counts = await (method === 'backup' ? this.#backUp(trip) : this.#export(trip, tagScope))
    const keyv = await withKeyv(this.targetOf(trip), trip, (one) =>
      one.getMany(['trip:cleared', 'trip:kept']),
    )
    for (const cluster of new Set([this.home, this.targetOf(trip)])) await withKeyv(cluster, trip, removeKeyv)
    await this.alignClocks()
    return { ...counts, keyv }
  }

  async #backUp(trip: Trip, ...flags: string[]): Promise<Counts> {
    await runCommand(this.home.near, 'backup', this.#file, '--force', ...flags)
    await this.#prepareTarget(trip)
    const { written, leftOut } = await runCommand<RestoreCounts>(
      this.targetOf(trip).near,
      'restore',
      this.#file,
    )
    return { written, tagged: leftOut.tagged }
  }

  async #export(trip: Trip, tagScope: string): Promise<Counts> {
    // An import does not raise versions, so the manual says to restore an empty backup first.
    if (trip.isToOtherCluster) await this.#backUp(trip, '--prefix', 'nothing')
    await this.alignClocks()
    const args = [this.#file, '--format', 'jsonl', '--tag-scope', tagScope]
    const { entries } = await runCommand<{ entries: number }>(this.home.near, 'export', ...args, '--force')
    await this.#prepareTarget(trip)
    // An import refuses an empty file.
    if (entries === 0) return { written: 0, tagged: 0 }
    const { written, tagged } = await runCommand<ImportCounts>(this.targetOf(trip).near, 'import', ...args)
    return { written, tagged }
  }

  async #prepareTarget(trip: Trip): Promise<void> {
    if (trip.isToOtherCluster) return this.alignClocks()
    await this.home.wipe()
    await withKeyv(this.home, trip, removeKeyv)
  }
}

type Store = Pick<Client, 'keyspace'>

const removeKeyv = (_: QuorateKeyv, store: Store): Promise<number> => store.keyspace('keyv').clear()

/** Does nothing in a trip without Keyv. */
async function withKeyv<T>(
  { near }: ModelCluster,
  { keyvIn }: Trip,
  use: (keyv: QuorateKeyv, store: Store) => Promise<T>,
): Promise<T | undefined> {
  if (keyvIn === undefined) return undefined
  const client = (await near.program()).cache as Client
  const store = keyvIn === 'database' ? client.database(0) : client
  const keyv = Object.assign(new QuorateKeyv(store), { namespace: 'trip' })
  return near.wait(use(keyv, store).finally(() => client.close()))
}
