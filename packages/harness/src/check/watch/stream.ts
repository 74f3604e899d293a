// What one watcher was told, as the workload `watch` records it.

export interface SetEvent {
  readonly type: 'set'
  readonly key: string
  readonly version: number
  readonly value: unknown
  readonly hasTtl: boolean
}

export interface GoneEvent {
  readonly type: 'gone'
  readonly key: string
  readonly version: number
  readonly why: 'deleted' | 'expired' | 'evicted'
}

export type ChangeEvent = SetEvent | GoneEvent

/** `resumed` is no event of the store: the watcher stopped here, and a new client went on from the last cursor. */
export type StreamEvent = ChangeEvent | { readonly type: 'current' | 'gap' | 'resumed' }

export interface ReceivedEvent<What extends StreamEvent = StreamEvent> {
  readonly event: What
  /** When the watcher took the event, on the clock of the history. The store may have sent it much earlier. */
  readonly atMs: number
}

export interface Stream {
  readonly name: string
  /** The keys of the workload that its prefix or key covers. */
  readonly keys: readonly string[]
  readonly hasCurrent: boolean
  readonly hasRenewals: boolean
  /** When `watch` was called. */
  readonly openedMs: number
  /** When `ready` resolved; Infinity if it never did. */
  readonly readyMs: number
  readonly received: readonly ReceivedEvent[]
  /** The watcher still listened during the final reads, so it has to know the last change of each key. */
  readonly isOpen: boolean
}

export const isChange = (received: ReceivedEvent): received is ReceivedEvent<ChangeEvent> =>
  received.event.type === 'set' || received.event.type === 'gone'

export function describeChange(
  change: Pick<ChangeEvent, 'key' | 'version'> & { value?: unknown; why?: string },
): string {
  return `${change.key}#${change.version} (${change.why ?? `set to ${String(change.value)}`})`
}
