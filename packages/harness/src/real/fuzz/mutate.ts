// Corrupts well-formed input without knowing its format.
import { bytesOf, type FuzzRandom } from './fuzz-random.ts'

const EDGE_BYTES = [0x00, 0x01, 0x0a, 0x0d, 0x22, 0x2c, 0x7f, 0x80, 0xc1, 0xdd, 0xff]
const EDGE_LENGTHS = [0, 1, 0xffff, 0x10_0000, 0x40_0000, 0x100_0000, 0x7fff_ffff, 0xffff_ffff]
const EDGE_FLOATS = [-1, -0, 0.5, 2 ** 52, 2 ** 53 - 1, 2 ** 53, Infinity, Number.NaN]

/** Returns a copy with one to three mutations, each of which may insert up to `bytesMax` bytes. */
export function mutate(random: FuzzRandom, bytes: Buffer, bytesMax: number): Buffer {
  let changed = bytes
  for (let left = 1 + random.below(3); left > 0; left -= 1) changed = mutateOnce(random, changed, bytesMax)
  return changed
}

function mutateOnce(random: FuzzRandom, bytes: Buffer, bytesMax: number): Buffer {
  const at = random.below(bytes.length)
  const splice = (removed: number, added: Uint8Array): Buffer =>
    Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + removed)])
  const overwrite = (added: ArrayBufferView): Buffer => splice(added.byteLength, new Uint8Array(added.buffer))
  const piece = bytes.toString('latin1', at, at + 1 + random.below(8)) || '\0'
  return random.oneOf(
    () => overwrite(Uint8Array.of((bytes[at] ?? 0) ^ (1 << random.below(8)))),
    () => overwrite(Uint8Array.of(random.pick(EDGE_BYTES))),
    () => overwrite(Uint32Array.of(random.pick(EDGE_LENGTHS))),
    () => overwrite(Float64Array.of(random.pick(EDGE_FLOATS))),
    () => splice(piece.length, new Uint8Array()),
    () => splice(0, bytesOf(random.repeated(piece, bytesMax))),
    () => splice(0, bytesOf(random.text(bytesMax))),
    () => bytes.subarray(0, at),
  )
}
