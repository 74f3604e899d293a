// The idle CPUs of a machine, from texts of /proc/stat.
import { expect, test } from 'vitest'
import { idleCpusBetween } from '../../src/real/cpu-load.ts'

const stat = (user: number, idle: number, iowait: number): string =>
  `cpu  ${user} 7 30 ${idle} ${iowait} 0 19 41 0 0\ncpu0 10 2 15 17 2 0 7 20 0 0\n`
const BEFORE = stat(1_000, 5_000, 200)

test('a CPU that waits for a disk counts as idle', () => {
  expect(idleCpusBetween(BEFORE, stat(1_100, 5_200, 300), 2_000)).toBe(1.5)
})

test('a saturated machine has no idle CPU', () => {
  expect(idleCpusBetween(BEFORE, stat(1_200, 5_000, 200), 1_000)).toBe(0)
})

test.each([
  ['is missing', '', ''],
  ['was unreadable before', '', BEFORE],
  ['has become unreadable', BEFORE, ''],
  ['never changes', BEFORE, BEFORE],
  ['shows less idle time than before', BEFORE, stat(1_100, 5_050, 0)],
])('the idle CPUs are unknown if the file %s', (_, before, after) => {
  expect(idleCpusBetween(before, after, 1_000)).toBeNull()
})
