// The events that one watcher received, as recorded by the `watch` workload.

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

/** `resumed` is added by the harness, not the store: it marks where the watcher stopped and a new client continued from the last cursor. */
export type StreamEvent = ChangeEvent | { readonly type: 'current' | 'gap' | 'resumed' }

export interface ReceivedEvent<What extends StreamEvent = StreamEvent> {
  readonly event: What
  /** When the watcher consumed the event, on the history's clock. The store may have sent it much earlier. */
  readonly atMs: number
}

export interface Stream {
  readonly name: string
  /** The workload's keys that match the watched prefix or key. */
  readonly keys: readonly string[]
  readonly hasCurrent: boolean
  readonly hasRenewals: boolean
  /** When `watch` was called. */
  readonly openedMs: number
  /** When `ready` resolved; Infinity if it never did. */
  readonly readyMs: number
  readonly received: readonly ReceivedEvent[]
  /** True if the watcher was still listening during the final reads, so it must have received the last change of each key. */
  readonly isOpen: boolean
}

export const isChange = (received: ReceivedEvent): received is ReceivedEvent<ChangeEvent> =>
  received.event.type === 'set' || received.event.type === 'gone'

export function describeChange(
  change: Pick<ChangeEvent, 'key' | 'version'> & { value?: unknown; why?: string },
): string {
  return `${change.key}#${change.version} (${change.why ?? `set to ${String(change.value)}`})`
}
