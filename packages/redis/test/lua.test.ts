// Scripts do what Redis would do, or are refused as a whole.
import { expect, it } from 'vitest'
import { runScript } from '../src/lua/interpreter.ts'
import { parseScript } from '../src/lua/parser.ts'
import type { Reply } from '../src/protocol/reply.ts'
import { TimeSlice } from '../src/dispatch/time-slice.ts'

/** Runs a script on two keys, with the arguments `me` and 900. Returns its answer, and the commands that wrote something. */
async function run(
  script: string,
  held: Readonly<Record<string, string>> = { k1: 'me', k2: 'other' },
): Promise<{ readonly answer: unknown; readonly done: readonly string[] }> {
  const done: string[] = []
  const call = async ([name = Buffer.alloc(0), ...given]: readonly Buffer[]): Promise<Reply> => {
    const [key = ''] = given.map(String)
    const command = String(name).toLowerCase()
    if (command === 'get') return Object.hasOwn(held, key) ? Buffer.from(held[key] ?? '') : null
    if (command === 'exists') return Number(Object.hasOwn(held, key))
    if (command === 'pttl') return 500
    done.push([command, ...given].join(' '))
    return Number(Object.hasOwn(held, key))
  }
  const [keys, given] = [
    ['k1', 'k2'],
    ['me', '900'],
  ].map((strings) => strings.map((text) => Buffer.from(text)))
  const answer = await runScript(parseScript(Buffer.from(script, 'latin1')), {
    keys: keys ?? [],
    args: given ?? [],
    call,
    slice: new TimeSlice(),
  })
  return { answer: Buffer.isBuffer(answer) ? answer.toString() : answer, done }
}

const GET = 'redis.call("get", KEYS[1])'
const DEL = 'redis.call("del", KEYS[1])'

it.each([
  ['as a condition', `if ${GET} == ARGV[1] then return ${DEL} else return 0 end`],
  ['without an else', `if (${GET} == ARGV[1]) then return ${DEL} end return 0`],
  [
    'in other letters',
    `if redis.call('GET',KEYS[1])==ARGV[1]\r\nthen\r\n\treturn redis.call('DEL',KEYS[1]);\r\nend;\r\nreturn 0`,
  ],
  [
    'with names',
    `local k, mine = KEYS[1], ARGV[1] local now = redis.call('get', k) if now == mine then return redis.call('del', k) end return 0`,
  ],
  ['the other way round', `local t = ${GET} if not t or t ~= ARGV[1] then return 0 end ${DEL} return 1`],
  [
    'with three ends',
    `local t = ${GET} if t == ARGV[1] then return ${DEL} elseif t == false then return -1 else return 0 end`,
  ],
  ['in one expression', `return ${GET} == ARGV[1] and ${DEL} or 0`],
  [
    'for each key',
    'local n = 0 for _, k in ipairs(KEYS) do if redis.call("get", k) == ARGV[1] then redis.pcall("del", k) n = n + 1 end end return n',
  ],
  [
    'by numbers',
    'local n = 0 for i = 1, #KEYS do if redis.call("get", KEYS[i]) == ARGV[1] then redis.call("del", KEYS[i]) n = n + 1 end end return n',
  ],
  [
    'with comments',
    `--[[ if mine ]] -- then\n--[==[ ]] ]==] if ${GET} == ARGV[1] then return ${DEL} end return 0`,
  ],
])('"delete it if it is mine" is known, written %s', async (_, script) => {
  expect(await run(script)).toEqual({ answer: 1, done: ['del k1'] })
  expect((await run(script, { k1: 'other' })).done).toEqual([])
  expect((await run(script, {})).done).toEqual([])
})

it.each([
  [
    'pexpire',
    `if ${GET} == ARGV[1] then return redis.call("pexpire", KEYS[1], ARGV[2]) end return 0`,
    'pexpire k1 900',
  ],
  [
    'set',
    `if ${GET} == ARGV[1] then return redis.call("set", KEYS[1], ARGV[1], "PX", ARGV[2]) end`,
    'set k1 me PX 900',
  ],
  [
    'what is left',
    `if ${GET} ~= ARGV[1] then return 0 end local t = redis.call("pttl", KEYS[1]) redis.call("pexpire", KEYS[1], ARGV[2] + t) return 1`,
    'pexpire k1 1400',
  ],
])('"prolong it if it is mine" is known, with %s', async (_, script, command) => {
  expect(await run(script)).toEqual({ answer: 1, done: [command] })
  expect((await run(script, { k1: 'other' })).done).toEqual([])
})

it.each([
  [
    'another command',
    `if ${GET} == ARGV[1] then return redis.call("incr", KEYS[1]) else return 0 end`,
    1,
    ['incr k1'],
  ],
  [
    'one more command in the other branch',
    `if ${GET} == "x" then return ${DEL} else ${DEL} return 0 end`,
    0,
    ['del k1'],
  ],
  [
    'another key',
    `if ${GET} == ARGV[1] then return redis.call("del", KEYS[2]) else return 0 end`,
    1,
    ['del k2'],
  ],
  [
    'an argument as the key',
    `if ${GET} == ARGV[1] then return redis.call("del", ARGV[1]) else return 0 end`,
    0,
    ['del me'],
  ],
  [
    'keys and arguments that changed places',
    `if redis.call("get", ARGV[1]) == KEYS[1] then return ${DEL} else return 0 end`,
    0,
    [],
  ],
  ['another comparison', `if ${GET} ~= ARGV[1] then return ${DEL} else return 0 end`, 0, []],
  [
    'a text that is no index',
    `if redis.call("get", KEYS[1]) == ARGV["1"] then return ${DEL} else return 0 end`,
    0,
    [],
  ],
  ['a text beside a number', `if 900 == ARGV[2] then return ${DEL} else return 0 end`, 0, []],
  ['a comment over the condition', `if ${GET} == "x" -- \rthen return 5 end -- or\n return 0`, 0, []],
  [
    'a variable that hides the keys',
    `local KEYS = ARGV if redis.call("get", KEYS[1]) then return ${DEL} end return 0`,
    0,
    [],
  ],
  [
    'a variable of an inner block',
    `local k = "k2" if true then local k = "k1" end return redis.call("del", k)`,
    1,
    ['del k2'],
  ],
  ['not, which binds more strongly', `if not ${GET} == ARGV[1] then return ${DEL} end return 0`, 0, []],
  [
    'other answers',
    `if ${GET} == ARGV[1] then ${DEL} return {1, "a", false, nil, 3} end`,
    [1, Buffer.from('a'), null],
    ['del k1'],
  ],
])('%s does what it says', async (_, script, answer, done) => {
  expect(await run(script)).toEqual({ answer, done })
})

it.each([
  ['other Lua', 'local f = function() return 1 end return f()', 'function in line 1'],
  ['other functions', 'return string.len(KEYS[1])', 'string in line 1'],
  ['a global variable', 'x = 1 return x', 'x in line 1'],
  ['a loop without an end', 'while true do end', 'while in line 1'],
  ['a comment without an end', `--[[ return 1\n${DEL}`, 'line 1'],
  ['a space that is none in C', `return\u00a01`, 'line 1'],
  ['steps behind a return', `return 0 ${DEL}`, 'redis in line 1'],
  ['too many brackets', `return ${'('.repeat(5_000)}1${')'.repeat(5_000)}`, '( in line 1'],
  ['a long script', `return 1 ${' '.repeat(20_000)}`, 'longer than 16384 bytes'],
  ['a long way', 'for i = 1, 1000000000 do end', 'more than 10000 steps'],
  ['a text with a point', `${DEL} return redis.call("set", KEYS[1], 1.5)`, 'expected a string or an integer'],
  ['an order of texts', 'return "a" < "b"', 'only numbers can be compared with <, <=, > or >='],
])('%s is refused', async (_, script, reason) => {
  await expect(run(script)).rejects.toThrow(reason)
})
