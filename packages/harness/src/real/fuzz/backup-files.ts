// Generates backup files from their specification (docs/reference/backup-format.md). Most corruption is applied before the
// checksums are computed, because a reader stops at the first checksum mismatch.
import { crc32, gzipSync } from 'node:zlib'
import { limits, slotOf } from '@quorate/protocol'
import { MIB } from './caps.ts'
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'
import { fileTarget } from './file-target.ts'
import { jsonOf } from './json-strings.ts'
import { mutate } from './mutate.ts'
import type { FuzzTarget } from './target.ts'

type BackupRecord = readonly [type: number, payload: Buffer]

const [HEADER, PART, ENTRIES, PART_END, ABANDONED, END, SKIPPED] = [1, 2, 3, 4, 5, 6, 128]
const FIRST_LINE = Buffer.from('quorate backup\n')
const PAYLOAD_BYTES_MAX = 16 * MIB
const ENTRY_HEAD_BYTES = 23
const ENTRY_OVERHEAD_BYTES = 64

export const backupTarget: FuzzTarget = fileTarget('backup', 'restore', (random) => {
  const file = fileOf(damaged(random, recordsOf(random)))
  const packed = random.chance(0.1) ? gzipSync(file, { level: 1 }) : file
  return { bytes: random.chance(0.15) ? mutate(random, packed, MIB) : packed }
})

function recordsOf(random: FuzzRandom): BackupRecord[] {
  const json = (type: number, members: object): BackupRecord => {
    const fields = Object.entries(members).map(
      ([name, value]) =>
        `"${name}":${random.chance(0.03) ? jsonOf(random, PAYLOAD_BYTES_MAX - 200) : JSON.stringify(value)}`,
    )
    return [type, bytesOf(`{${fields.join(',')}}`)]
  }
  const part = (): BackupRecord =>
    json(PART, {
      shard: 1,
      index: 7,
      clock: 1_700_000_000_000,
      lastVersion: 9,
      slots: [[0, limits.slots - 1]],
    })
  const entries = random
    .many(300_000, 50, (index) => bytesOf(`${random.pick(['k', 'session:', '\0db1\0'])}${index}`))
    .map((key) => ({ key, slot: slotOf(key) }))
    .toSorted((one, other) => one.slot - other.slot || Buffer.compare(one.key, other.key))
    .map(({ key }, _, { length }) => entryOf(random, key, length > 10 ? 'a' : random.text(limits.valueBytes)))
  const payload = Buffer.concat(entries)
  const totals = {
    entries: entries.length,
    bytes: payload.length + entries.length * (ENTRY_OVERHEAD_BYTES - ENTRY_HEAD_BYTES),
  }
  const filler: BackupRecord[] = random.pick([
    [part(), json(ABANDONED, { why: 'lost' })],
    [[SKIPPED, Buffer.alloc(0)]],
  ])
  const fillerBytes = filler.reduce((sum, [, { length }]) => sum + length + 9, 0)
  return [
    json(HEADER, {
      format: 1,
      cluster: 'c',
      createdAt: '2030-01-31T12:00:00Z',
      quorate: '1',
      prefixes: ['k'],
    }),
    ...random.many(10_000, fillerBytes, () => filler).flat(),
    part(),
    [ENTRIES, payload],
    json(PART_END, totals),
    json(END, totals),
  ]
}

function entryOf(random: FuzzRandom, key: Buffer, text: string): Buffer {
  const value = bytesOf(`\0${text}`)
  const head = Buffer.alloc(ENTRY_HEAD_BYTES)
  head.writeUInt16LE(key.length, 0)
  head.writeUInt32LE(value.length, 2)
  head.writeDoubleLE(random.pick([1, 9, Number.MAX_SAFE_INTEGER]), 6)
  head.writeDoubleLE(random.pick([0, 1, 1_800_000_000_000, Number.MAX_SAFE_INTEGER]), 14)
  head[22] = random.below(2)
  return Buffer.concat([head, key, value])
}

function damaged(random: FuzzRandom, records: readonly BackupRecord[]): readonly BackupRecord[] {
  const at = random.below(records.length)
  const [type, payload] = records[at] ?? [HEADER, Buffer.alloc(0)]
  return random.oneOf(
    () => records,
    () => records.with(at, [type, mutate(random, payload, PAYLOAD_BYTES_MAX)]),
    () => records.with(at, [type, mutate(random, payload, PAYLOAD_BYTES_MAX)]),
    () => records.with(at, [random.pick([0, HEADER, PART, ENTRIES, END, 7, SKIPPED]), payload]),
    () => records.toSpliced(at, random.below(2), ...random.many(1, 1, () => random.pick(records))),
  )
}

function fileOf(records: readonly BackupRecord[]): Buffer {
  const pieces: Buffer[] = [FIRST_LINE]
  let checksum = crc32(FIRST_LINE)
  for (const [type, payload] of records) {
    const record = Buffer.alloc(5 + payload.length + 4)
    record[0] = type
    record.writeUInt32LE(payload.length, 1)
    payload.copy(record, 5)
    checksum = crc32(record.subarray(0, -4), checksum)
    record.writeUInt32LE(checksum, record.length - 4)
    pieces.push(record)
  }
  return Buffer.concat(pieces)
}
