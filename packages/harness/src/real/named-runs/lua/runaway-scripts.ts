// Scripts that never end, or that need too much memory, by name.

const MEGABYTE = "local s = string.rep('x', 1e6)"
const TREE = 'local t = {} for i = 1, 60 do t = {t, t} end'

export const runawayScripts: Readonly<Record<string, string>> = {
  loop: 'while true do end',
  'loop in pcall': 'while true do pcall(function() while true do end end) end',
  'loop in an error handler': 'xpcall(function() error() end, function() while true do end end)',
  'loop in a comparison': 'table.sort({1, 2}, function() while true do end end)',
  'loop in a coroutine': 'coroutine.wrap(function() while true do end end)()',
  'loop of writes': "while true do redis.pcall('set', KEYS[1], 'again') end",
  'recursion through pcall': 'local function f() pcall(f) pcall(f) end f()',
  'backtracking pattern': "string.find(string.rep('a', 60), string.rep('a*', 30) .. 'b')",
  'deep pattern': "string.find(string.rep('a', 3e5), string.rep('a?', 3e5))",
  'string.rep': "string.rep('x', 2e9)",
  'doubling string': "local s = 'x' while true do s = s .. s end",
  'many long strings': `${MEGABYTE} local t = {} for i = 1, 1e9 do t[i] = s .. i end`,
  'deep table': 'local t while true do t = {t} end',
  'wide array': 'local t = {} for i = 1, 1e9 do t[i] = i end',
  'wide hash': "local t = {} for i = 1, 1e9 do t['k' .. i] = i end",
  'cjson of a tree': `${TREE} cjson.encode(t)`,
  'cmsgpack of a cycle': 'local t = {} for i = 1, 9 do t[i] = t end cmsgpack.pack(t)',
  'deep reply': 'local t = {} t[1] = t return t',
  'wide reply': `${TREE} return t`,
  'long reply': `${MEGABYTE} local t = {} for i = 1, 1e4 do t[i] = s end return t`,
}
