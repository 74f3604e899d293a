// Checks the order within one stream: nothing twice, versions ascend, `current` in its place, and each transaction in one piece.
import { type Violation, violationsOf } from '../violation.ts'
import type { KeyChange, Ledger } from './ledger.ts'
import { describeChange, isChange, type Stream, type ChangeEvent } from './stream.ts'

const violation = violationsOf('watch')

/** The keys that the transactions have set, by the value that each gave to all its keys. */
export type Transactions = ReadonlyMap<unknown, readonly string[]>

/**
 * Returns the first violation. The order of a whole shard cannot be checked from outside, as a slot that has moved is resumed at its new
 * shard from an older version. The order of a slot holds through moves.
 */
export function checkOrder(stream: Stream, ledger: Ledger, transactions: Transactions): Violation[] {
  const reader = new WatchOrderChecker(stream, ledger, transactions)
  for (const received of stream.received) {
    const problem = isChange(received) ? reader.change(received.event) : reader.mark(received.event.type)
    if (problem !== null) return [violation(`${stream.name} received ${problem}`)]
  }
  return []
}

class WatchOrderChecker {
  readonly #stream: Stream
  readonly #ledger: Ledger
  readonly #transactions: Transactions
  readonly #lastOfKey = new Map<string, ChangeEvent>()
  /** Entries of a scan come in the order of keys, and do not count here. */
  readonly #lastOfSlot = new Map<number, ChangeEvent>()
  readonly #keysSinceGap = new Set<string>()
  #isScanning: boolean
  /** The transaction that has begun, and its keys that have to come next. */
  #open: { readonly value: unknown; readonly due: Set<string> } | null = null
  /** The watcher stopped within these transactions. It gets their rest after it resumes, perhaps behind changes of other shards, or a gap. */
  readonly #interrupted = new Set<unknown>()

  constructor(stream: Stream, ledger: Ledger, transactions: Transactions) {
    this.#stream = stream
    this.#ledger = ledger
    this.#transactions = transactions
    this.#isScanning = stream.hasCurrent
  }

  mark(type: string): string | null {
    if (type === 'resumed') {
      if (this.#open !== null) this.#interrupted.add(this.#open.value)
      this.#open = null
      return null
    }
    if (type === 'current' && !this.#isScanning) return '`current`, though no scan was in progress'
    const torn = this.#close()
    this.#isScanning = type === 'gap' && this.#stream.hasCurrent
    if (type === 'gap') this.#keysSinceGap.clear()
    return torn
  }

  change(event: ChangeEvent): string | null {
    if (!this.#stream.keys.includes(event.key)) return `${describeChange(event)}, which it does not watch`
    const { slot } = this.#ledger.of(event.key)
    const known = this.#ledger.of(event.key).at(event.version)
    const isFirst = !this.#keysSinceGap.has(event.key)
    const isEntry = this.#isScanning && isFirst
    const [ofKey, ofSlot] = [this.#lastOfKey.get(event.key), this.#lastOfSlot.get(slot)]
    this.#keysSinceGap.add(event.key)
    this.#lastOfKey.set(event.key, event)
    if (!this.#isScanning) this.#lastOfSlot.set(slot, event)

    if (ofKey?.version === event.version && !isEntry) return `${describeChange(event)} twice`
    for (const before of [ofKey, this.#isScanning ? undefined : ofSlot])
      if (before !== undefined && before.version > event.version)
        return `${describeChange(event)} after ${describeChange(before)}`
    if (!isFirst && event.type === 'gone' && ofKey?.type === 'gone')
      return `${describeChange(event)}, though the key was gone since version ${ofKey.version}`
    if (known?.renews === 'yes' && !this.#stream.hasRenewals && !isEntry)
      return `${describeChange(event)}, a renewal that it did not ask for`
    return this.#isScanning ? null : this.#followTransaction(event, known)
  }

  #followTransaction(event: ChangeEvent, known: KeyChange | undefined): string | null {
    const value = event.type === 'set' && known?.renews !== 'yes' ? event.value : undefined
    if (this.#open !== null && this.#open.value === value) {
      this.#open.due.delete(event.key)
      if (this.#open.due.size === 0) this.#open = null
      return null
    }
    const torn = this.#close()
    const others = this.#transactions.get(value)?.filter((key) => key !== event.key) ?? []
    const due = new Set(others.filter((key) => this.#stream.keys.includes(key)))
    if (due.size > 0 && !this.#interrupted.has(value)) this.#open = { value, due }
    return torn
  }

  #close(): string | null {
    const open = this.#open
    this.#open = null
    if (open === null) return null
    return `only part of transaction ${String(open.value)}, without ${[...open.due].join(' and ')}`
  }
}
