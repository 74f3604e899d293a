import { expect, it } from 'vitest'
import { ByteWriter } from '../../src/bytes/byte-writer.ts'

const fields: Readonly<Record<string, (writer: ByteWriter) => void>> = {
  u8: (writer) => writer.u8(7, 'field'),
  u16: (writer) => writer.u16(700, 'field'),
  u32: (writer) => writer.u32(70_000, 'field'),
  natural: (writer) => writer.natural(2 ** 40, 'field'),
  flag: (writer) => writer.flag(true),
  raw: (writer) => writer.raw(Uint8Array.of(1, 2, 3)),
  text: (writer) => writer.text('Zoë', 10, 'field'),
}

it.each(Object.entries(fields))(
  "a field of type %s has the same bytes wherever the writer's buffer has to grow",
  (_, write) => {
    const written = (capacity: number): number[] => {
      const writer = new ByteWriter(capacity, 'own')
      writer.u8(9, 'before')
      write(writer)
      return [...writer.written(0, writer.length)]
    }
    for (let capacity = 1; capacity < 10; capacity += 1) expect(written(capacity)).toEqual(written(100))
  },
)
