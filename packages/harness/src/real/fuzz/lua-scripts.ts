// Generates Lua scripts. Loops feed variables back into themselves, so values grow quickly.
import type { FuzzRandom } from './fuzz-random.ts'

/** Enough to nest an expression far deeper than Lua's parser allows. */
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
  "'rpush', '{a}list', s",
  "'lrange', '{a}list', 0, -1",
  "'zadd', '{a}zset', n, s",
]
const GROWTH = [
  't = {t, t}',
  't = {t}',
  't = {t, s}',
  's = s .. s',
  's = s .. ARGV[1]',
  'n = n * n',
  'n = n + 1',
  's = cjson.encode(t)',
  's = cmsgpack.pack(t, s)',
  's = string.rep(s, n)',
  "s = s:gsub('.-a', s)",
  't = {pcall(cjson.decode, s)}',
  't = {pcall(cmsgpack.unpack, s)}',
  't = {pcall(struct.unpack, s, s)}',
]
/** Prefix and suffix pairs that are wrapped around an expression many times. */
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

export function scriptOf(random: FuzzRandom): string {
  const body = `${block(random, DEPTH)} ${statement(random, DEPTH)}`
  return `local t, s, n = {1}, ARGV[1], 2 ${body} return ${expression(random, 1)}`
}

const block = (random: FuzzRandom, depth: number): string =>
  random.many(2, 1, () => statement(random, depth - 1)).join(' ')

function statement(random: FuzzRandom, depth: number): string {
  const simple = [
    () => random.pick(GROWTH),
    () => `redis.call(${random.pick(CALLS)}) n = n + 1`,
    () => `local x = ${expression(random, 2)}`,
  ]
  if (depth === 0) return random.oneOf(...simple)
  const turns = (): number => (random.chance(0.2) ? 30 : random.count(11_000, 8))
  return random.oneOf(
    ...simple,
    () => `for i = 1, ${turns()} do ${random.oneOf(...simple)} end`,
    () => `for i = 1, ${turns()} do ${block(random, depth)} end`,
    () => `for i, v in ipairs(${random.pick(['ARGV', 'KEYS', 't'])}) do ${block(random, depth)} end`,
    () => `pcall(function() ${block(random, depth)} end)`,
    () => `if ${expression(random, 2)} then ${block(random, depth)} else ${block(random, depth)} end`,
  )
}

function expression(random: FuzzRandom, depth: number): string {
  if (depth === 0 || random.chance(0.3))
    return random.pick(['t', 't', 's', 's', 'n', 'n', '1', '1e21', 'nil', "'1'", 'ARGV', '#ARGV', 'ARGV[1]'])
  const inner = (): string => expression(random, depth - 1)
  return random.oneOf(
    () => `${inner()} ${random.pick(OPERATORS)} ${inner()}`,
    () => `${random.pick(['tonumber', 'tostring', '#', '-', 'not '])}(${inner()})`,
    () => `{${`${inner()},`.repeat(random.count(5_000, 8))}}`,
    () => `redis.${random.pick(['call', 'pcall'])}(${random.pick(CALLS)})`,
    () => {
      const [before, after] = random.pick(NESTINGS)
      const unitBytes = before.length + after.length
      const times = random.count(
        Math.floor((random.pick([0.5, 0.95, 1]) * SCRIPT_BYTES_MAX) / unitBytes),
        unitBytes,
      )
      return `${before.repeat(times)}(${inner()})${after.repeat(times)}`
    },
  )
}
