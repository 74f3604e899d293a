// Publishes a leader's keyspace notifications at most once, in log order, and only when no near cache holds the old value (rule 28).
import { keyspaceEvents } from '@quorate/protocol'
import { type EventName, isEventEnabled, type KeyEvent, type ProgramEvents } from '@quorate/redis-commands'
import { type EntryChange, keyFromName, keyName, type ShardState } from '@quorate/state-machine'
import type { Requester } from '../base/requests.ts'
import type { Notifications } from '../base/notifications.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import { derivedEventsOf, expiryEventsOf, hadExpired, notificationsOf } from './notifications.ts'

const ANY_CHANNEL = keyspaceEvents.keyspace | keyspaceEvents.keyevent

/** A program of the log entry that has just been applied. */
interface AppliedProgram {
  /** The program's changes have the versions above those of the previous program, up to this one. */
  readonly version: number
  /** Undefined if the events must be derived from the changes. */
  readonly events: ProgramEvents | undefined
}

const NO_PROGRAMS: readonly AppliedProgram[] = []
/** The programs of a log entry come before its other sections. */
const OTHER_SECTIONS: AppliedProgram = { version: Infinity, events: undefined }

export class KeyspaceNotifier {
  readonly #host: Pick<ReplicaHost, 'broker'>
  readonly #barriers: Pick<ShardBarriers, 'current'>
  /**
   * Notifications that wait for near caches to confirm an invalidation, and the later notifications queued after them. An invalidation
   * takes at most 600 ms.
   */
  readonly #held = new Set<{ readonly notifications: Notifications; hasPassed: boolean }>()
  /** Invariant: empty except between the answers to a log entry and `applied`, which follows them at once. */
  #programs = NO_PROGRAMS

  constructor(host: Pick<ReplicaHost, 'broker'>, barriers: Pick<ShardBarriers, 'current'>) {
    this.#host = host
    this.#barriers = barriers
  }

  /** The mask of the events to publish. It is 0 unless notifications are on and the replica leads. */
  get enabledEvents(): number {
    const { events } = this.#host.broker
    return (events & ANY_CHANNEL) === 0 || this.#barriers.current === null ? 0 : events
  }

  /**
   * Wraps the requester of an `effects` section, which gets one answer for each run. Only these answers lead to the runs' events, so the
   * events end with a proposal that is refused or outlives its leader, and a retry has none.
   */
  withEvents(
    requester: Requester,
    runs: readonly { readonly events?: ProgramEvents | undefined }[],
  ): Requester {
    if (runs.every(({ events }) => events === undefined)) return requester
    // The runs also hold values, which need not stay in memory until the commit.
    const all = runs.map(({ events }) => events)
    return {
      ...requester,
      answers: (answers) => {
        this.#programs = answers.flatMap((answer, at) =>
          answer.type === 'applied' ? { version: answer.position.version, events: all[at] } : [],
        )
        requester.answers(answers)
      },
    }
  }

  /** Called after each log entry is applied. */
  applied({ changes, clock, appliedTerm }: ShardState): void {
    const programs = this.#programs
    if (changes.length === 0 && programs.length === 0) return
    this.#programs = NO_PROGRAMS
    const wanted = this.enabledEvents
    if (wanted === 0) return
    const barrier = this.#barriers.current
    // Skip entries from earlier terms, because their leader may already have published the notifications.
    if (barrier?.term !== appliedTerm) return
    const events = eventsOf(changes, programs, clock).filter(({ event }) => isEventEnabled(event, wanted))
    if (events.length === 0) return
    const held = { notifications: notificationsOf(events, wanted), hasPassed: false }
    this.#held.add(held)
    // A key that a program has created and deleted has no change, but a near cache may still have to drop an earlier value.
    const commands = [...keysByCommand(changes), ...programs.map(keysOfEvents)]
    barrier.pass(commands, {
      release: () => {
        held.hasPassed = true
        this.#release()
      },
      abandon: () => this.#held.clear(),
    })
  }

  #release(): void {
    for (const held of this.#held) {
      if (!held.hasPassed) return
      this.#held.delete(held)
      this.#host.broker.notify(held.notifications)
    }
  }
}

/** The stored answer of a retry has an old version, and so takes none of the changes. */
function eventsOf(
  changes: readonly EntryChange[],
  programs: readonly AppliedProgram[],
  clock: number,
): KeyEvent[] {
  const all: KeyEvent[] = []
  const add = ({ key }: EntryChange, events: readonly EventName[]): void =>
    void all.push(...events.map((event) => ({ event, name: keyName(key) })))
  const remaining = changes.values()
  let change = remaining.next().value
  for (const { version, events } of [...programs, OTHER_SECTIONS]) {
    for (; change !== undefined && change.version <= version; change = remaining.next().value) {
      if (events === undefined) add(change, derivedEventsOf(change, clock))
      // A program takes an expired key for missing, and so cannot announce its expiry.
      else if (hadExpired(change, clock)) add(change, expiryEventsOf(change))
    }
    for (const event of events?.list ?? []) all.push(event)
  }
  return all
}

const keysOfEvents = ({ events }: AppliedProgram): Uint8Array[] =>
  Array.from(new Set(events?.list.map(({ name }) => name)), (name) => keyFromName(name))

function keysByCommand(changes: readonly EntryChange[]): Uint8Array[][] {
  const commands: Uint8Array[][] = []
  for (const { key, joinsPrevious } of changes)
    if (joinsPrevious) commands.at(-1)?.push(key)
    else commands.push([key])
  return commands
}
