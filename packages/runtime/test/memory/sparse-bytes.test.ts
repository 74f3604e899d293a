import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { SPARSE_PAGE_BYTES, sharedZeros, SparseBytes } from '../../src/memory/sparse-bytes.ts'

/** Numbers at and around the boundaries of pages. */
const place = fc
  .tuple(fc.nat(3), fc.constantFrom(-1, 0, 1, 700))
  .map(([pages, more]) => Math.max(0, pages * SPARSE_PAGE_BYTES + more))
const step = fc.tuple(fc.constantFrom('write', 'zeros', 'truncate', 'copy', 'read'), place, place)

test('sparse bytes read like a plain array after any writes, truncations and copies', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10 }), (steps) => {
      const plain = Buffer.alloc(7 * SPARSE_PAGE_BYTES)
      let size = 0
      let sparse = new SparseBytes()
      for (const [index, [kind, position, length]] of steps.entries()) {
        if (kind === 'write' || kind === 'zeros') {
          const bytes = kind === 'zeros' ? sharedZeros(length) : Buffer.alloc(length, `step${index}`)
          sparse.write(position, bytes)
          plain.set(bytes, position)
          if (length > 0) size = Math.max(size, position + length)
        } else if (kind === 'truncate') {
          sparse.truncate(position)
          plain.fill(0, position)
          size = Math.min(size, position)
        } else if (kind === 'copy') {
          const original = sparse
          sparse = original.copy()
          original.truncate(0)
        }
        const whole = plain.subarray(0, size)
        const part = sparse.read(position, length, Buffer.alloc(2 * SPARSE_PAGE_BYTES, 'used'))
        expect(whole.equals(sparse.read(0, plain.length))).toBe(true)
        expect(whole.subarray(position, position + length).equals(part)).toBe(true)
      }
    }),
  )
})
