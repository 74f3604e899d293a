// What the cluster held when the backup and the exports beside this file were made.

/** The longest time to live that there is: ten years. */
const LONGEST = 315_576_000_000

const bytes = (...values) => new Uint8Array(values)

/** CSV holds these, too. */
export const cells = [
  { key: 'cell:text', value: 'Zürich \u{1F600}' },
  { key: 'cell:empty', value: '' },
  { key: 'cell:quotes', value: 'one, "two";\r\nthree' },
  { key: 'cell:formula', value: '=A1' },
  { key: 'cell:digits', value: '007' },
  { key: 'cell:version', value: '1.10' },
  { key: 'cell:integer', value: -1_234 },
  { key: 'cell:decimal', value: 1.234 },
  { key: 'cell:expiring', value: 'ten years', ttl: LONGEST },
]

export const entries = [
  ...cells,
  { key: 'kept:object', value: { name: 'Ada', tags: ['a', null], picture: bytes(137, 80) } },
  { key: 'kept:bytes', value: bytes(0, 127, 255) },
  { key: 'kept:bigint', value: 2n ** 64n - 1n },
  { key: 'kept:nan', value: Number.NaN },
  { key: 'kept:json', value: { a: [1, 'b'] }, codec: 'json' },
  { key: 'kept:raw', value: bytes(193, 255, 0), codec: 'raw' },
  { key: 'kept:pinned', value: 'stays', evict: false },
  { key: bytes(255, 254, 0, 10), value: 'a key that is no text' },
]

/** It had a minute to live. */
export const expired = 'kept:expired'

/** A program held this lock. */
export const lock = 'kept:lock'

export const redis = { database: 3, key: 'kept:redis', value: 'in database 3' }

/** What the adapters wrote, with their default prefixes. */
export const adapters = {
  keyv: { namespace: 'kept', key: 'ada', value: { name: 'Ada' }, cleared: 'grace' },
  unstorage: { key: 'kept:ada', value: { name: 'Ada' } },
  session: { id: 'kept', data: { visits: 3 } },
}
