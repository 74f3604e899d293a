// What the commands do to the entries of a fake shard.
import type { Command, Condition, Result, TransactionChange, Value } from '@quorate/protocol'

export interface Entry {
  readonly version: number
  readonly value: Value
  /** Log time, ms; 0 or missing for never. */
  readonly expiresAt?: number
  /** Written with `evict: false`. */
  readonly pinned?: boolean
}

interface Entries {
  lastVersion: number
  readonly entries: Map<string, Entry>
}

export const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1')

/** Returns the entry unless it has expired: `deadline <= clock`. */
export function liveEntry(group: Entries, key: string, clock: number): Entry | undefined {
  const entry = group.entries.get(key)
  if (entry?.expiresAt !== undefined && entry.expiresAt > 0 && entry.expiresAt <= clock) return undefined
  return entry
}

function transact(group: Entries, changes: readonly TransactionChange[], clock: number): Result {
  for (const { key, condition } of changes) {
    const entry = liveEntry(group, nameOf(key), clock)
    if (!isMet(condition, entry))
      return { type: 'lost', version: entry?.version ?? 0, value: null, valueOmitted: entry !== undefined }
  }
  for (const change of changes) {
    if (change.op === 'check') continue
    const before = liveEntry(group, nameOf(change.key), clock)
    execute(group, { ...change, sequence: 0, notAfter: 0 }, clock)
    const after = group.entries.get(nameOf(change.key))
    if (change.op !== 'set' || change.keeps === undefined || before === undefined || after === undefined)
      continue
    const { expiresAt = 0 } = change.keeps === 'pin' ? after : before
    const { pinned = false } = change.keeps === 'deadline' ? after : before
    group.entries.set(nameOf(change.key), { ...after, expiresAt, pinned })
  }
  return { type: 'written', version: group.lastVersion }
}

const isMet = (condition: Condition, entry: { readonly version: number } | undefined): boolean =>
  condition.type === 'always' ||
  (condition.type === 'ifAbsent' && entry === undefined) ||
  (condition.type === 'ifPresent' && entry !== undefined) ||
  (condition.type === 'ifVersion' && entry?.version === condition.version)

export function execute(group: Entries, command: Command, clock: number): Result {
  if (command.op === 'transact') return transact(group, command.changes, clock)
  const key = nameOf(command.key)
  const entry = liveEntry(group, key, clock)
  // The fake keeps no window: it answers as a shard answers a key's first call.
  if (command.op === 'limit')
    return entry === undefined
      ? { type: 'limited', allowed: true, remaining: command.max - command.cost, resetMs: command.windowMs }
      : { type: 'wrongType' }
  if (command.op === 'incr') {
    if (entry !== undefined && entry.value.type !== 'integer') return { type: 'notANumber' }
    const integer = (entry?.value.type === 'integer' ? entry.value.integer : 0) + command.by
    if (!Number.isSafeInteger(integer)) return { type: 'overflow' }
    group.lastVersion += 1
    const { expiresAt = 0 } = entry ?? {}
    group.entries.set(key, { version: group.lastVersion, value: { type: 'integer', integer }, expiresAt })
    return { type: 'counted', version: group.lastVersion, integer }
  }
  if (!isMet(command.condition, entry))
    return { type: 'lost', version: entry?.version ?? 0, value: entry?.value ?? null, valueOmitted: false }
  if (command.op === 'del') {
    if (entry === undefined) return { type: 'deleted', existed: false }
    group.lastVersion += 1
    group.entries.delete(key)
    return { type: 'deleted', existed: true }
  }
  if (command.op !== 'set' && entry === undefined) return { type: 'touched', version: 0 }
  group.lastVersion += 1
  const value = command.op === 'set' ? command.value : (entry?.value ?? { type: 'integer', integer: 0 })
  const expiresAt = command.op === 'persist' || command.ttl === 0 ? 0 : clock + command.ttl
  const pinned = command.op === 'set' ? command.evict === false : entry?.pinned === true
  group.entries.set(key, { version: group.lastVersion, value, expiresAt, pinned })
  if (command.op !== 'set') return { type: 'touched', version: group.lastVersion }
  return { type: 'written', version: group.lastVersion }
}
