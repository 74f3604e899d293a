// Checks the order within one stream: nothing twice, versions ascend, `current` in its place, and each transaction in one piece.
import { type Violation, violationsOf } from '../violation.ts'
import type { KeyChange, Ledger } from './ledger.ts'
import { describeChange, isChange, type Stream, type ToldChange } from './stream.ts'

const violation = violationsOf('watch')

/** The keys that the transactions have set, by the value that each gave to all its keys. */
export type Transactions = ReadonlyMap<unknown, readonly string[]>

/**
 * Returns the first violation. The order of a whole shard cannot be checked from outside, as a slot that has moved is resumed at its new
 * shard from an older version. The order of a slot holds through moves.
 */
export function checkOrder(stream: Stream, ledger: Ledger, transactions: Transactions): Violation[] {
  const reader = new OrderReader(stream, ledger, transactions)
  for (const heard of stream.heard) {
    const problem = isChange(heard) ? reader.change(heard.told) : reader.mark(heard.told.type)
    if (problem !== null) return [violation(`${stream.name} received ${problem}`)]
  }
  return []
}

class OrderReader {
  readonly #stream: Stream
  readonly #ledger: Ledger
  readonly #transactions: Transactions
  readonly #lastOfKey = new Map<string, ToldChange>()
  /** Entries of a scan come in the order of keys, and do not count here. */
  readonly #lastOfSlot = new Map<number, ToldChange>()
  readonly #toldSinceGap = new Set<string>()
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
    if (type === 'gap') this.#toldSinceGap.clear()
    return torn
  }

  change(told: ToldChange): string | null {
    if (!this.#stream.keys.includes(told.key)) return `${describeChange(told)}, which it does not watch`
    const { slot } = this.#ledger.of(told.key)
    const known = this.#ledger.of(told.key).at(told.version)
    const isFirst = !this.#toldSinceGap.has(told.key)
    const isEntry = this.#isScanning && isFirst
    const [ofKey, ofSlot] = [this.#lastOfKey.get(told.key), this.#lastOfSlot.get(slot)]
    this.#toldSinceGap.add(told.key)
    this.#lastOfKey.set(told.key, told)
    if (!this.#isScanning) this.#lastOfSlot.set(slot, told)

    if (ofKey?.version === told.version && !isEntry) return `${describeChange(told)} twice`
    for (const before of [ofKey, this.#isScanning ? undefined : ofSlot])
      if (before !== undefined && before.version > told.version)
        return `${describeChange(told)} after ${describeChange(before)}`
    if (!isFirst && told.type === 'gone' && ofKey?.type === 'gone')
      return `${describeChange(told)}, though the key was gone since version ${ofKey.version}`
    if (known?.renews === 'yes' && !this.#stream.hasRenewals && !isEntry)
      return `${describeChange(told)}, a renewal that it did not ask for`
    return this.#isScanning ? null : this.#followTransaction(told, known)
  }

  #followTransaction(told: ToldChange, known: KeyChange | undefined): string | null {
    const value = told.type === 'set' && known?.renews !== 'yes' ? told.value : undefined
    if (this.#open !== null && this.#open.value === value) {
      this.#open.due.delete(told.key)
      if (this.#open.due.size === 0) this.#open = null
      return null
    }
    const torn = this.#close()
    const others = this.#transactions.get(value)?.filter((key) => key !== told.key) ?? []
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
