// A terminal whose cache keeps stored values and deadlines, as a client with the codec `raw` sees a cluster.
import { type OperationEvent, resolveCodec } from '@quorate/client'
import { slotOf } from '@quorate/protocol'
import type { CliCache } from '../../src/context.ts'
import type { StoredValue } from '../../src/files/entry.ts'
import { openTerminal, type Terminal } from './fake-cache.ts'

/** The log clock, which stands still in 2033: years from the clock of this machine. */
export const CLOCK = 2_000_000_000_000
export const msgpack = resolveCodec('msgpack')

export interface Kept {
  /** Undefined: the mark of a key that is being loaded. */
  readonly stored: StoredValue | undefined
  readonly expiresAt?: number | undefined
  readonly evict?: boolean | undefined
}

export interface StoredTerminal extends Terminal {
  /** By key, one character for each byte. */
  readonly kept: Map<string, Kept>
  /** Runs before each write, and before each entry of a scan. It may delay it, or throw. */
  before: (name: string) => unknown
  /** Returns the decoded value of each key. */
  values(): Record<string, unknown>
}

export function openStored(
  entries: Iterable<readonly [string, Kept]> = [],
  errIsTerminal = false,
): StoredTerminal {
  const kept = new Map(entries)
  const values = () =>
    Object.fromEntries(
      [...kept].map(([name, { stored }]) => [
        Buffer.from(name, 'latin1').toString(),
        typeof stored === 'object' ? msgpack.decode(stored) : stored,
      ]),
    )
  const terminal = Object.assign(openTerminal({ errIsTerminal }), {
    kept,
    values,
    before: (_name: string): unknown => null,
  })
  const cache: CliCache = terminal.cache
  cache.set = async (key, value, { ifAbsent, ifVersion, ttl, evict, observer }) => {
    const name = Buffer.from(key as Uint8Array).toString('latin1')
    await terminal.before(name)
    observer?.({ position: { t: CLOCK } } as OperationEvent)
    const version = kept.has(name) ? 1 : 0
    if ((ifAbsent && version > 0) || (ifVersion ?? version) !== version)
      return { applied: false, version, value: kept.get(name)?.stored }
    const stored = typeof value === 'number' ? value : new Uint8Array(value as Uint8Array)
    kept.set(name, { stored, expiresAt: ttl === undefined ? undefined : CLOCK + ttl, evict })
    return { applied: true, version: 1 }
  }
  cache.scan = async function* (prefix, { slots: [first, last] = [0, Infinity] }) {
    for (const [name, { stored, expiresAt, evict }] of kept) {
      if (!name.startsWith(Buffer.from(prefix).toString('latin1'))) continue
      const slot = slotOf(Buffer.from(name, 'latin1'))
      if (slot < first || slot > last) continue
      await terminal.before(name)
      yield {
        key: Buffer.from(name, 'latin1'),
        value: stored,
        version: 1,
        expiresAt,
        ...(evict === false && { evict }),
      }
    }
  }
  cache.scanKeys = async function* ({ prefix, slots }) {
    const keys = [...kept]
      .filter(([name]) => name.startsWith(Buffer.from(prefix).toString('latin1')))
      .map(([name, { expiresAt }]) => {
        return {
          key: Buffer.from(name, 'latin1'),
          kind: 'string',
          isExpiring: expiresAt !== undefined,
        } as const
      })
      .filter(({ key }) => slots.some(({ first, last }) => slotOf(key) >= first && slotOf(key) <= last))
    yield { keys, examined: keys.length, next: null }
  }
  return terminal
}

/** Imports this file from standard input. */
export function imported(
  terminal: Terminal,
  input: string | Uint8Array,
  ...flags: string[]
): ReturnType<Terminal['type']> {
  terminal.input = input
  return terminal.type('import', '-', '--rate', '0', ...flags)
}
