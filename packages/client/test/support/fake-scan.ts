// Makes a page of a scan from the state of a fake shard.
import {
  type Answer,
  type Position,
  type ScanSection,
  type Value,
  keyKindOf,
  limits,
  slotOf,
  startsWith,
} from '@quorate/protocol'

/** The state of the shard at this moment. */
export interface Scannable {
  readonly position: Position
  /** How many entries a page has at most. */
  readonly pageEntries: number
  readonly isServed: (slot: number) => boolean
  /** The entries that have not expired, by their keys as latin1 text. */
  readonly live: Iterable<
    readonly [string, { readonly version: number; readonly value: Value; readonly expiresAt?: number }]
  >
}

const has = (slots: Uint8Array, slot: number): boolean => ((slots[slot >> 3] ?? 0) & (1 << (slot & 7))) !== 0

export function pageOf(section: ScanSection, { position, pageEntries, isServed, live }: Scannable): Answer {
  const { slots, after, prefix, limit } = section
  const received = Array.from({ length: limits.slots }, (_, slot) => slot).filter((slot) => has(slots, slot))
  const strange = received.find((slot) => !isServed(slot))
  if (strange === received[0]) return { type: 'refused', code: 'MOVED', position }
  const end = strange ?? limits.slots
  // A shard that is still counting its stored keys answers like this, and the caller then lists them.
  if (section.returns === 'counts')
    return { type: 'applied', position, result: { type: 'counts', databases: null, next: null } }
  const found = [...live]
    .map(([name, entry]) => ({ key: new Uint8Array(Buffer.from(name, 'latin1')), entry }))
    .map(({ key, entry }) => ({ key, slot: slotOf(key), entry }))
    .filter(({ key, slot }) => has(slots, slot) && slot < end && startsWith(key, prefix))
    .filter(({ key, slot }) => slot !== received[0] || Buffer.compare(key, after) > 0)
    .toSorted((left, right) => left.slot - right.slot || Buffer.compare(left.key, right.key))
  const page = found.slice(0, Math.min(limit, pageEntries))
  const last = page.length < found.length ? page.at(-1) : undefined
  const entries = page.map(({ key, entry: { version, value, expiresAt } }) => {
    return { key, version, value, expiresAt: expiresAt ?? 0 }
  })
  const behind = end === limits.slots ? null : { slot: end, after: new Uint8Array(0) }
  const next = last === undefined ? behind : { slot: last.slot, after: last.key }
  if (section.returns === undefined)
    return { type: 'applied', position, result: { type: 'page', entries, next } }
  const keys = entries.map(({ key, value, expiresAt }) => ({
    key,
    kind: keyKindOf(key, value),
    isExpiring: expiresAt !== 0,
  }))
  // A short page costs what a full one does, so that a SCAN needs many calls.
  const examined = next === null ? keys.length : limits.scanEntries
  return { type: 'applied', position, result: { type: 'keys', keys, examined, next } }
}
