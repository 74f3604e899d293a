// Checks the events that watchers received against the writes and reads of the same run.
import type { Operation } from '../../history/history.ts'
import { type Violation, violationsOf } from '../violation.ts'
import { checkCompleteness } from './completeness.ts'
import { Ledger } from './ledger.ts'
import { checkOrder, type Transactions } from './order.ts'
import { describeChange, type ReceivedEvent, isChange, type Stream, type ChangeEvent } from './stream.ts'

const violation = violationsOf('watch')

/** Limits the report, because a single lost change causes a violation in every stream. */
const VIOLATIONS_MAX = 10

export interface WatchRecord {
  readonly keys: readonly string[]
  /** The history in the form that `Ledger` expects, including the final reads. */
  readonly history: readonly Operation[]
  readonly streams: readonly Stream[]
  readonly finalReads: ReadonlyMap<string, Operation>
}

export function checkWatches({ keys, history, streams, finalReads }: WatchRecord): Violation[] {
  const ledger = new Ledger(keys, history, streams)
  const transactions = transactionsOf(history)
  return [
    ...ledger.violations,
    ...streams.flatMap((stream) => checkOrder(stream, ledger, transactions)),
    ...checkReadsAfterEvents(history, streams, ledger),
    ...streams.flatMap((stream) => checkCompleteness(stream, ledger, finalReads)),
  ].slice(0, VIOLATIONS_MAX)
}

function transactionsOf(history: readonly Operation[]): Transactions {
  const sets = Map.groupBy(
    history.filter(({ f }) => f === 'set'),
    ({ argument }) => argument,
  )
  return new Map(
    [...sets]
      .filter(([, { length }]) => length > 1)
      .map(([value, all]) => [value, all.map(({ key }) => key)]),
  )
}

/** Checks that once any watcher has received a version of a key, no client reads an older version, not even from a near cache. */
function checkReadsAfterEvents(
  history: readonly Operation[],
  streams: readonly Stream[],
  ledger: Ledger,
): Violation[] {
  const events = Map.groupBy(
    streams.flatMap(({ received }) => received.filter(isChange)),
    ({ event }) => event.key,
  )
  const reads = history.filter(({ type, f, how }) => type === 'ok' && f === 'get' && how !== 'stale')
  return [...Map.groupBy(reads, ({ key }) => key)].flatMap(([key, ofKey]) => {
    const received = (events.get(key) ?? []).toSorted((left, right) => left.atMs - right.atMs)
    let next = 0
    let newest: ChangeEvent | undefined
    for (const read of ofKey.toSorted((left, right) => left.callMs - right.callMs)) {
      for (
        let one: ReceivedEvent<ChangeEvent> | undefined;
        (one = received[next]) && one.atMs < read.callMs;
        next += 1
      )
        if (one.event.version > (newest?.version ?? 0)) newest = one.event
      if (newest !== undefined && isOlder(read, newest, ledger))
        return [
          violation(
            `a read is older than ${describeChange(newest)}, which a watcher had already received`,
            read,
          ),
        ]
    }
    return []
  })
}

function isOlder({ key, seen, returnMs }: Operation, event: ChangeEvent, ledger: Ledger): boolean {
  const version = seen?.version ?? null
  if (version !== null) return version < event.version
  const change = ledger.of(key).at(event.version)
  return change !== undefined && !ledger.of(key).mayBeAbsent(change, returnMs ?? Infinity)
}
