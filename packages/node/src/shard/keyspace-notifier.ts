// Publishes a leader's keyspace notifications at most once, in log order, and only when no near cache holds the old value (rule 28).
import { type ChannelMessage, keyspaceEvents } from '@quorate/protocol'
import type { EntryChange, ShardState } from '@quorate/state-machine'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { ShardBarriers } from './near/shard-barriers.ts'
import { notificationsOf } from './notifications.ts'

const ANY_CHANNEL = keyspaceEvents.keyspace | keyspaceEvents.keyevent

export class KeyspaceNotifier {
  readonly #host: Pick<ReplicaHost, 'broker'>
  readonly #barriers: Pick<ShardBarriers, 'current'>
  /**
   * Notifications that wait for near caches to confirm an invalidation, and the later notifications queued after them. An invalidation
   * takes at most 600 ms.
   */
  readonly #held = new Set<{ readonly messages: readonly ChannelMessage[]; hasPassed: boolean }>()

  constructor(host: Pick<ReplicaHost, 'broker'>, barriers: Pick<ShardBarriers, 'current'>) {
    this.#host = host
    this.#barriers = barriers
  }

  get wantsChanges(): boolean {
    return (this.#host.broker.events & ANY_CHANNEL) !== 0 && this.#barriers.current !== null
  }

  /** Called after each log entry is applied. */
  applied({ changes, clock, appliedTerm }: ShardState): void {
    if (changes.length === 0 || !this.wantsChanges) return
    const barrier = this.#barriers.current
    // Skip entries from earlier terms, because their leader may already have published the notifications.
    if (barrier?.term !== appliedTerm) return
    const { events } = this.#host.broker
    const messages = changes.flatMap((change) => notificationsOf(change, clock, events))
    if (messages.length === 0) return
    const held = { messages, hasPassed: false }
    this.#held.add(held)
    barrier.pass(keysByCommand(changes), {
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
      for (const message of held.messages) this.#host.broker.notify(message)
    }
  }
}

function keysByCommand(changes: readonly EntryChange[]): Uint8Array[][] {
  const commands: Uint8Array[][] = []
  for (const { key, joinsPrevious } of changes)
    if (joinsPrevious) commands.at(-1)?.push(key)
    else commands.push([key])
  return commands
}
