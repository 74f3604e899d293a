import { spawnSync } from 'node:child_process'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { compareBytes } from '../../src/bytes/off-heap.ts'

test('compareBytes orders arrays as Buffer.compare does', async () => {
  const tail = fc.uint8Array({ maxLength: 3 })
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 70, size: 'max' }), tail, tail, (start, oneTail, otherTail) => {
      const [one, other] = [Uint8Array.of(...start, ...oneTail), Uint8Array.of(...start, ...otherTail)]
      expect(compareBytes(one, other)).toBe(Buffer.compare(one, other))
    }),
  )
})

/**
 * Provokes the abort. The optimized code of `run` depends on the shape of `doomed`, so the next full collection discards that code. V8
 * starts the collection when the memory outside its heap has grown by half the heap's limit, and the short arrays take it over that line.
 */
const programFor = (call: string): string => `
  import { isUtf8 } from 'node:buffer'
  import { compareBytes, offHeap } from '${new URL('../../src/bytes/off-heap.ts', import.meta.url).href}'
  const long = Buffer.alloc(100)
  const run = (object, bytes) => object.calls + Number(${call})
  const arrays = Array.from({ length: 30_000 }, () => Buffer.alloc(64))
  const kept = { calls: 0 }
  let doomed = Object.assign(Object.create({}), kept);
  %PrepareFunctionForOptimization(run)
  for (let round = 0; round < 1_000; round += 1) run(round % 2 === 0 ? kept : doomed, Buffer.alloc(64));
  %OptimizeFunctionOnNextCall(run)
  run(kept, Buffer.alloc(64))
  gc()
  gc()
  globalThis.ballast = Buffer.alloc(31.5 * 2 ** 20)
  doomed = null
  for (let at = 0; at < arrays.length; at += 1) run(kept, arrays[at])
`

test.each(['isUtf8(offHeap(bytes))', 'compareBytes(bytes, long)'])(
  'a garbage collection during %s does not abort the process',
  (call) => {
    const flags = ['--allow-natives-syntax', '--expose-gc', '--max-old-space-size=64', '--input-type=module']
    const { status, stderr } = spawnSync(process.execPath, flags, {
      input: programFor(call),
      encoding: 'utf8',
    })
    expect(status, stderr).toBe(0)
  },
)
