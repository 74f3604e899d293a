import { expect, test } from 'vitest'
import {
  adviceOf,
  milliseconds,
  formatCount,
  formatDuration,
  describeFetchError,
  verdictOf,
} from '../src/format.ts'
import type { ClusterOverview } from '../src/overview.ts'
import { overview } from './fixtures.ts'

test('numbers are abbreviated, and an unknown number is shown as a dash', () => {
  expect([0, 0.52, 9.96, 950, 12_345, 4_500_000, 45_000_000].map(formatCount)).toEqual([
    '0',
    '0.5',
    '10',
    '950',
    '12.3k',
    '4.5M',
    '45M',
  ])
  expect([formatCount(null), milliseconds(null)]).toEqual(['–', '–'])
  expect(milliseconds(1.25)).toBe('1.3 ms')
})

test('adviceOf extracts exactly the command from a sentence of advice', () => {
  const commandOf = (sentence: string) => adviceOf(sentence).command
  expect(commandOf('quorate rebalance resume')).toBe('quorate rebalance resume')
  expect(commandOf('start it again; if it is gone for good: quorate node remove n3')).toBe(
    'quorate node remove n3',
  )
  expect(adviceOf('quorate node remove n1, or to use it again: quorate node undrain n1')).toEqual({
    before: '',
    command: 'quorate node remove n1',
    after: ', or to use it again: quorate node undrain n1',
  })
  expect(commandOf('start one with --join; quorate rebalance status shows the rest')).toBe('')
  expect(adviceOf('wait a moment')).toEqual({ before: 'wait a moment', command: '', after: '' })
})

test('a remaining time is shown in a single unit, and never rounded down to 0', () => {
  expect([1, 45_000, 600_000, 3 * 3_600_000, 5 * 86_400_000].map(formatDuration)).toEqual([
    '1 s',
    '45 s',
    '10 min',
    '3 h',
    '5 d',
  ])
  const mixed = [725_000, 3_599_001, 12_000_000, 86_399_000, 61 * 3_600_000 - 500]
  expect(mixed.map(formatDuration)).toEqual(['12 min 5 s', '1 h', '3 h 20 min', '1 d', '2 d 13 h'])
  expect(formatDuration(null)).toBe('–')
})

test('the verdict counts the problems, and says if some shards are not served', () => {
  const finding = { level: 'wrong', what: 'n1 is silent', means: '', do: '' } as const
  const verdict = (fields: Partial<ClusterOverview>) => verdictOf(overview([], { checks: 23, ...fields }))
  expect(verdict({ findings: [] })).toBe('All is well: 23 checks found nothing wrong')
  expect(verdict({ findings: [{ ...finding, level: 'advice' }] })).toBe(
    '23 checks found nothing wrong; 1 could be better',
  )
  expect(verdict({ findings: [finding] })).toBe('1 thing is wrong, but every shard is served')
  expect(verdict({ findings: [finding, finding], servedShards: 5 })).toBe(
    '2 things are wrong, and 5 of 8 shards are served',
  )
  expect(verdict({ findings: [finding], shards: 0, servedShards: 0 })).toBe('1 thing is wrong')
})

test('if its server stops responding, the dashboard says that its data is old', () => {
  expect(describeFetchError('host:7600 is not responding', undefined)).toBe('host:7600 is not responding')
  expect(
    describeFetchError('host:7600 is not responding', { at: 0, picture: overview([], { servedBy: 'n2' }) }),
  ).toMatch(/^host:7600 is not responding\. The data below is from .+\. This page comes from n2/)
})
