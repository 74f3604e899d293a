import { expect, it } from 'vitest'
import { hasRoomInContainer } from '../src/index.ts'

const MIB = 2 ** 20

it.each([
  ['fits without a container', null, 600, 0, true],
  ['fits if the reserve stays free', 512 * MIB, 472, 0, true],
  ['does not fit into the reserve', 512 * MIB, 473, 0, false],
  ['fits if a garbage collection makes room', 512 * MIB, 500, 100, true],
])('an allocation %s', (_, containerBytes, usedMib, garbageMib, fits) => {
  let usedBytes = usedMib * MIB
  const collect = (): void => void (usedBytes -= garbageMib * MIB)
  expect(hasRoomInContainer({ containerBytes, usedBytes: () => usedBytes, collect }, 8 * MIB)).toBe(fits)
})
