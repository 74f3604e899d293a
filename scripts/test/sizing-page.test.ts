// Keeps the sizing page's figures for web servers equal to the measurements in the performance guide, and its arithmetic right.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'
import { packages } from './imports-of.ts'

const read = (file: string): string => readFileSync(path.join(packages, '../docs', file), 'utf8')
const page = read('operations/sizing.md')
const numberOf = (text = ''): number => Number(text.replaceAll(',', ''))

/** Returns the rate and the µs of CPU in each row of the table whose head contains `cpuHead`. */
function costsIn(text: string, cpuHead: string): number[][] {
  const table = text.split('\n\n').find((block) => block.startsWith('|') && block.includes(cpuHead)) ?? ''
  const [head = [], , ...rows] = table.split('\n').map((line) => line.split('|').map((cell) => cell.trim()))
  return rows.map((cells) => ['a second', cpuHead].map((name) => numberOf(cells[head.indexOf(name)])))
}

const measured = costsIn(read('guide/performance.md'), 'CPU of all nodes for each, µs')

test('the shops are sized with the costs of a fleet, and their sums are right', () => {
  const sums = [...page.replaceAll('\n', ' ').matchAll(/((?:[\d,]+ × \d+ µs(?: \+ )?)+) is (.*?) cores?/g)]
  expect(sums.length).toBeGreaterThan(0)
  for (const [, sum = '', cores] of sums) {
    let microseconds = 0
    for (const [, rate, cost] of sum.matchAll(/([\d,]+) × (\d+)/g)) {
      expect(measured.map(([, cpu]) => cpu)).toContain(numberOf(cost))
      microseconds += numberOf(rate) * numberOf(cost)
    }
    expect(cores).toBe((microseconds / 1e6).toFixed(1))
  }
})
