import type { Command, Section, Victim } from '@quorate/protocol'
import { addHash, hashOf, subtractHash } from '../../src/hash.ts'
import { rowKind, type VictimRequest } from '../../src/index.ts'
import { decodeMachineHeader, encodeMachineHeader } from '../../src/machine-header.ts'
import type { SlotState } from '../../src/slots/slot-owner.ts'
import { commandsEntry, foundAll, GROUP, StateTestReplica } from './replica.ts'

const never = Number.MAX_SAFE_INTEGER
export const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)
export const textOf = (key: Uint8Array): string => new TextDecoder().decode(key)

/** A shard with one session, written one key at a time. */
export class EvictionTestShard {
  readonly replica: StateTestReplica
  #sequence = 0
  isLeader = false
  /** True at `ENTRY_CLASSES_LEVEL`. */
  sparesKept = false
  #limit = 0

  constructor(hotBytesMax = 1_048_576) {
    this.replica = new StateTestReplica(hotBytesMax)
    const open: Section = { kind: 'openSession', group: GROUP, notAfter: never }
    this.replica.append(commandsEntry(1_000, open, foundAll(4)))
  }

  run(body: Pick<Command, 'op' | 'key'> & Partial<Omit<Extract<Command, { op: 'set' }>, 'op'>>): number {
    this.#sequence += 1
    const command = {
      condition: { type: 'always' },
      sequence: this.#sequence,
      notAfter: never,
      ...body,
    } as Command
    const session = { group: GROUP, version: 1 }
    const ackedUpTo = this.#sequence - 1
    const section: Section = { kind: 'commands', group: GROUP, session, ackedUpTo, commands: [command] }
    const [[answer] = []] = this.replica.append(commandsEntry(1_000, section))
    if (answer?.type !== 'applied') throw new Error(`not applied: ${answer?.code}`)
    this.limitTo(this.#limit)
    return this.replica.state.lastVersion
  }

  set(name: string, options: Partial<Extract<Command, { op: 'set' }>> = {}): number {
    return this.run({
      op: 'set',
      key: bytesOf(name),
      value: { type: 'integer', integer: 1 },
      ttl: 0,
      ...options,
    })
  }

  evict(...victims: Victim[]): string[] {
    this.replica.append(commandsEntry(1_000, { kind: 'evict', group: GROUP, victims }))
    this.limitTo(this.#limit)
    return this.replica.state.removals.map(({ cause, key }) => `${cause} ${textOf(key)}`)
  }

  has(name: string): boolean {
    const [answer] = this.replica.read([bytesOf(name)], 1_000)
    return answer?.type === 'applied' && answer.result.type === 'entry'
  }

  /** Writes a checkpoint in which a move has brought all slots into this state, and restarts from it. */
  restate(state: Extract<SlotState, 'leaving' | 'gone' | 'arriving'>): void {
    this.replica.checkpoint()
    const row = this.replica.storedRows.find(({ kind }) => kind === rowKind.ownership)?.value
    const machine = this.replica.storedMachine
    if (row === undefined || machine === null) throw new Error('no checkpoint')
    const head = decodeMachineHeader(machine)
    const slotHash = { ...head.slotHash }
    subtractHash(slotHash, hashOf([], [row]))
    row[5] = ['leaving', 'gone', 'arriving'].indexOf(state) + 2
    new DataView(row.buffer, row.byteOffset).setFloat64(6, 9, true)
    addHash(slotHash, hashOf([], [row]))
    machine.set(encodeMachineHeader({ ...head, slotHash }))
    this.replica.restart()
  }

  /** Tells the shard its limit, as a host does after every log entry. */
  limitTo(limit: number): void {
    this.#limit = limit
    const { eviction, stats } = this.replica.state
    eviction.setUsage({ ...stats, limit, isLeader: this.isLeader })
  }

  /** Searches until it has this many victims, or there are none. They are not evicted. */
  choose(count: number, request: Partial<VictimRequest> = {}): string[] {
    return this.#victims(count, request).map(({ key }) => textOf(key))
  }

  /** Evicts until the shard is within its limit, and returns the evicted keys. */
  shrink(): string[] {
    const evicted: string[] = []
    while (this.replica.state.stats.bytes > this.#limit) {
      const victims = this.#victims(
        1,
        this.sparesKept ? { keptBytesMax: this.replica.state.eviction.keptBytes - this.#limit / 2 } : {},
      )
      if (victims.length === 0) throw new Error('nothing can be evicted')
      evicted.push(...this.evict(...victims).map((line) => line.slice('evicted '.length)))
    }
    return evicted
  }

  /** Restarts from a checkpoint, without loading. */
  restart(): void {
    this.replica.checkpoint()
    this.replica.restart()
    this.limitTo(this.#limit)
  }

  #victims(count: number, request: Partial<VictimRequest> = {}): readonly Victim[] {
    for (;;) {
      const victims = this.replica.findVictims({ bytes: Infinity, count, isUrgent: false, ...request })
      if (victims?.length !== 0) return victims ?? []
    }
  }
}
