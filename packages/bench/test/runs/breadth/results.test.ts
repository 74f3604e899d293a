import assert from 'node:assert/strict'
import { expect, test } from 'vitest'
import { breadthJobs } from '../../../src/runs/breadth/breadth.ts'
import type { InputName } from '../../../src/runs/breadth/inputs.ts'
import { type Cell, markdownTable, ofYardstick } from '../../../src/runs/breadth/results.ts'

const cellOf = (name: string, input: InputName, ...elapsed: number[]): Cell => ({
  job: breadthJobs.find((job) => job.name === name) ?? assert.fail(name),
  input,
  costs: new Map([
    ['this build', elapsed.map((elapsedUs) => ({ elapsedUs, clientCpuUs: 1, serverCpuUs: 1 }))],
  ]),
})

test('a yardstick of several calls takes the sum of their times, in the same round', () => {
  const plain = [cellOf('get', 'small', 10, 20, 90), cellOf('set', 'small', 30, 60, 90)]
  expect(ofYardstick(cellOf('update', 'small', 80, 160, 180), plain)).toBe(0.5)
})

test('a call that transfers no value is measured against the small input of its yardstick', () => {
  const plain = [cellOf('get', 'small', 10), cellOf('get', 'large', 500)]
  expect(ofYardstick(cellOf('has', 'large', 20), plain)).toBe(0.5)
  expect(ofYardstick(cellOf('getEntry', 'large', 500), plain)).toBe(1)
})

test('a call that clears 1,000 keys with one commit is measured against one small call', () => {
  expect(ofYardstick(cellOf('database clear', 'large', 20), [cellOf('setMany', 'small', 10)])).toBe(0.5)
})

test('a command of 10,000 entries is measured against one start and ten calls of 1,000', () => {
  const plain = [cellOf('quorate get', 'small', 200), cellOf('setMany', 'large', 30)]
  expect(ofYardstick(cellOf('quorate import', 'large', 2_000), plain)).toBe(0.25)
})

test('a job that has failed has no figure', () => {
  const failed = { ...cellOf('getEntry', 'small'), costs: new Map() }
  expect(
    markdownTable([cellOf('get', 'small', 10), failed], ['other build'])
      .split('\n')
      .slice(2),
  ).toEqual(['| get | get | 100,000 (1) |  |  |  |', '| getEntry | get | - (-) |  |  |  |'])
})
