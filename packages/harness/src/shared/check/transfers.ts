/**
 * Checks that single-key reads, including near cache reads, see a bank's transactions atomically and in order. All accounts of a bank share
 * a slot, whose versions only increase, and every transaction involves all accounts. So once any client has seen a version of any account,
 * every later read must reflect all transactions up to that version.
 */
import type { Operation } from '../history/history.ts'
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('transfers')

/** A transaction that was acknowledged. */
export interface Transfer {
  /** The accounts that the transaction wrote, in order. The writes have consecutive versions. */
  readonly keys: readonly string[]
  readonly lastVersion: number
  readonly returnMs: number
}

interface Write {
  readonly key: string
  readonly version: number
  /** The lowest known version of the transaction that made this write. */
  readonly from: number
}

/** A version that a client observed at `returnMs`. */
interface Observation {
  readonly version: number
  readonly returnMs: number
  readonly read?: Operation
}

const versionIn = ({ seen }: Operation): number => seen?.version ?? 0

/** Checks the balances of all accounts of a bank, which starts without money. Returns a message if they do not sum to 0. */
export function checkTotal(balances: ReadonlyMap<string, number>): string[] {
  const sum = [...balances.values()].reduce((all, balance) => all + balance, 0)
  if (sum === 0) return []
  return [`the accounts sum to ${sum}, expected 0: ${JSON.stringify(Object.fromEntries(balances))}`]
}

/** Checks the reads and the transfers of one bank; returns the first violation only. */
export function checkBank(operations: readonly Operation[], transfers: readonly Transfer[]): Violation[] {
  const reads = operations.filter(({ type }) => type === 'ok').toSorted((a, b) => a.callMs - b.callMs)
  const observations: Observation[] = [
    ...reads.map((read) => ({ version: versionIn(read), returnMs: read.returnMs ?? Infinity, read })),
    ...transfers.map(({ lastVersion, returnMs }) => ({ version: lastVersion, returnMs })),
  ].toSorted((left, right) => left.returnMs - right.returnMs)
  const writes = writesOf(reads, transfers)
  /** For each account, the minimum version that a read must return at this point in the history. */
  const minVersions = new Map<string, number>()
  let newest: Observation = { version: 0, returnMs: 0 }
  let [nextObservation, nextWrite] = [0, 0]
  for (const read of reads) {
    for (
      let one = observations[nextObservation];
      one !== undefined && one.returnMs < read.callMs;
      one = observations[++nextObservation]
    )
      if (one.version > newest.version) newest = one
    for (
      let one = writes[nextWrite];
      one !== undefined && one.from <= newest.version;
      one = writes[++nextWrite]
    )
      minVersions.set(one.key, Math.max(minVersions.get(one.key) ?? 0, one.version))
    const missed = minVersions.get(read.key) ?? 0
    if (versionIn(read) >= missed) continue
    const message = `a read of ${read.key} missed version ${missed} after version ${newest.version} of its bank was seen`
    return [violation(message, ...(newest.read === undefined ? [] : [newest.read]), read)]
  }
  return []
}

/** Returns the known writes, sorted by `from`. Writes of transactions with an unknown outcome are inferred from the reads that saw them. */
function writesOf(reads: readonly Operation[], transfers: readonly Transfer[]): Write[] {
  const acknowledged = transfers.flatMap(({ keys, lastVersion }) => {
    const from = lastVersion - keys.length + 1
    return keys.map((key, at) => ({ key, version: from + at, from }))
  })
  const shown = [...Map.groupBy(reads, versionIn)].flatMap(([version, [read]]) =>
    read === undefined ? [] : [{ key: read.key, version, from: version }],
  )
  return [...acknowledged, ...shown].toSorted((left, right) => left.from - right.from)
}
