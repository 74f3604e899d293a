// Checks rule 46 from the disks and the wire: a release that lacks a level never meets data of that level.
//
// The simulator imitates an older release with today's code, which would decode such data. So the checker reports the meeting itself, at
// which the real release would skip an entry.
import {
  directoryFormatOf,
  LEVEL,
  BASE_LEVEL,
  limits,
  LONG_KEYS_LEVEL,
  peerFrameTypes,
} from '@quorate/protocol'
import type { Violation } from './violation.ts'

/** The end of every key of the workload `long-keys`. No value contains it. */
export const LONG_KEY_SUFFIX: string = '.k'.repeat(limits.shortKeyBytes / 2)
const LONG_KEY = Buffer.from(LONG_KEY_SUFFIX)
const PLANNED_LEVEL = /"level":(\d+)/g
/** These frames carry data for a disk, or tell a replica what it may apply. */
const replicationFrames: ReadonlySet<number | undefined> = new Set([
  peerFrameTypes.messages,
  peerFrameTypes.heartbeat,
  peerFrameTypes.snapshotChunk,
  peerFrameTypes.slotAnswer,
])

interface OlderNode {
  readonly level: number
  /** The machines whose directory had a higher format when this node started. They knew that it is too old. */
  readonly aware: ReadonlySet<string>
}

export class LevelChecker {
  readonly violations: Violation[] = []
  /** The number of log syncs with a long key, which shows that the level was raised and used. */
  longKeySyncs = 0
  /** The highest level of a plan in any log. */
  #logged = BASE_LEVEL
  readonly #older = new Map<string, OlderNode>()

  /** Records that the machine has synced these log bytes, while its directory had this format. */
  synced(machine: string, bytes: Uint8Array, format: number): void {
    const synced = bufferOf(bytes)
    if (format > directoryFormatOf(this.#logged))
      this.#violate(`${machine} has format ${format}, but no log has a plan above level ${this.#logged}`)
    if (synced.includes('"level":'))
      for (const [, level] of synced.toString('latin1').matchAll(PLANNED_LEVEL))
        this.#logged = Math.max(this.#logged, Number(level))
    if (!synced.includes(LONG_KEY)) return
    this.longKeySyncs += 1
    if (format < directoryFormatOf(LONG_KEYS_LEVEL))
      this.#violate(`${machine} logged a long key in a directory of format ${format}`)
  }

  /** Records that a node has opened its directory as a release of this level. `stored` has the files of its log, and the keys of its rows. */
  opened(
    machine: string,
    level: number,
    stored: () => readonly Uint8Array[],
    formats: ReadonlyMap<string, number>,
  ): void {
    if (level === LEVEL) return void this.#older.delete(machine)
    const aware = [...formats].filter(([, format]) => format > directoryFormatOf(level)).map(([name]) => name)
    this.#older.set(machine, { level, aware: new Set(aware) })
    if (level < LONG_KEYS_LEVEL && stored().some((bytes) => bufferOf(bytes).includes(LONG_KEY)))
      this.#violate(`${machine} opened a directory with a long key as a release of level ${level}`)
  }

  frameArrived(from: string, to: string, bytes: Uint8Array): void {
    const node = this.#older.get(to)
    if (node === undefined || !replicationFrames.has(bytes[0])) return
    if (node.aware.has(from))
      this.#violate(`${from} sent a frame of type ${bytes[0]} to ${to}, which has only level ${node.level}`)
    else if (node.level < LONG_KEYS_LEVEL && bufferOf(bytes).includes(LONG_KEY))
      this.#violate(`${from} sent a long key to ${to}, which has only level ${node.level}`)
  }

  #violate(message: string): void {
    this.violations.push({ checker: 'levels', message, operations: [] })
  }
}

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
