// Generates scripts from the grammar of the Lua that the Redis port runs. Loops feed variables back into themselves, so values grow fast.
import type { Chooser } from './chooser.ts'

/** A little more than the longest script. */
const SCRIPT_BYTES_MAX = 16_400
const DEPTH = 3
const OPERATORS = ['+', '-', '*', '/', '%', '..', '..', '==', '~=', '<', 'and', 'or']
const CALLS = [
  "'get', KEYS[1]",
  "'mget', KEYS[1], KEYS[1], KEYS[1]",
  "'set', KEYS[1], s",
  "'set', '{a}' .. n, s",
  "'append', KEYS[1], s",
  "'setrange', '{a}' .. n, 1000000, 'x'",
  "'incrbyfloat', KEYS[1], s",
  "'bitop', 'xor', '{a}2', KEYS[1], KEYS[1]",
  "'publish', 'news', s",
  "'del', KEYS[1]",
]
const GROWTH = [
  't = {t, t}',
  't = {t}',
  't = {t, s}',
  's = s .. s',
  's = s .. ARGV[1]',
  'n = n * n',
  'n = n + 1',
]
/** Each of these goes before and after an expression, many times over. */
const NESTINGS = [
  ['(', ')'],
  ['{', '}'],
  ['not ', ''],
  ['', '+1'],
  ['', ' or s'],
  ['', '..s'],
  ['', '[1]'],
  ['', '==s'],
  ['', '+#ARGV'],
  ['--[[', ''],
  ['--[=', ''],
] as const

export function scriptOf(chooser: Chooser): string {
  const body = `${block(chooser, DEPTH)} ${statement(chooser, DEPTH)}`
  return `local t, s, n = {1}, ARGV[1], 2 ${body} return ${expression(chooser, 1)}`
}

const block = (chooser: Chooser, depth: number): string =>
  chooser.many(2, 1, () => statement(chooser, depth - 1)).join(' ')

function statement(chooser: Chooser, depth: number): string {
  const simple = [
    () => chooser.pick(GROWTH),
    () => `redis.call(${chooser.pick(CALLS)}) n = n + 1`,
    () => `local x = ${expression(chooser, 2)}`,
  ]
  if (depth === 0) return chooser.oneOf(...simple)
  const turns = (): number => (chooser.chance(0.2) ? 30 : chooser.count(11_000, 8))
  return chooser.oneOf(
    ...simple,
    () => `for i = 1, ${turns()} do ${chooser.oneOf(...simple)} end`,
    () => `for i = 1, ${turns()} do ${block(chooser, depth)} end`,
    () => `for i, v in ipairs(${chooser.pick(['ARGV', 'KEYS', 't'])}) do ${block(chooser, depth)} end`,
    () => `if ${expression(chooser, 2)} then ${block(chooser, depth)} else ${block(chooser, depth)} end`,
  )
}

function expression(chooser: Chooser, depth: number): string {
  if (depth === 0 || chooser.chance(0.3))
    return chooser.pick(['t', 't', 's', 's', 'n', 'n', '1', '1e21', 'nil', "'1'", 'ARGV', '#ARGV', 'ARGV[1]'])
  const inner = (): string => expression(chooser, depth - 1)
  return chooser.oneOf(
    () => `${inner()} ${chooser.pick(OPERATORS)} ${inner()}`,
    () => `${chooser.pick(['tonumber', 'tostring', '#', '-', 'not '])}(${inner()})`,
    () => `{${`${inner()},`.repeat(chooser.count(5_000, 8))}}`,
    () => `redis.${chooser.pick(['call', 'pcall'])}(${chooser.pick(CALLS)})`,
    () => {
      const [before, after] = chooser.pick(NESTINGS)
      const unitBytes = before.length + after.length
      const times = chooser.count(
        Math.floor((chooser.pick([0.5, 0.95, 1]) * SCRIPT_BYTES_MAX) / unitBytes),
        unitBytes,
      )
      return `${before.repeat(times)}(${inner()})${after.repeat(times)}`
    },
  )
}
