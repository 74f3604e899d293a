// Checks the event order within one stream: there are no duplicates, versions increase, `current` only follows a scan, and the events of a
// transaction are contiguous.
import { type Violation, violationsOf } from '../violation.ts'
import type { KeyChange, Ledger } from './ledger.ts'
import { describeChange, isChange, type Stream, type ChangeEvent } from './stream.ts'

const violation = violationsOf('watch')

/** Maps each transaction's unique value to the keys that the transaction set. */
export type Transactions = ReadonlyMap<unknown, readonly string[]>

/**
 * Returns the first violation. Order is checked per slot, because that order is preserved when slots move. It cannot be checked per shard,
 * because the watch of a moved slot resumes at the new shard from an older version.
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
  /** The last change of each slot. Scanned entries are excluded, because they arrive in key order. */
  readonly #lastOfSlot = new Map<number, ChangeEvent>()
  readonly #keysSinceGap = new Set<string>()
  #isScanning: boolean
  /** The partly delivered transaction, and the keys whose events must come next. */
  #open: { readonly value: unknown; readonly due: Set<string> } | null = null
  /**
   * Transactions that were partly delivered when the watcher stopped. After it resumes, their remaining events may follow changes from
   * other shards, or a gap.
   */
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
