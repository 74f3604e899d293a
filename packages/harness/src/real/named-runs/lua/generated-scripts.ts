// Generates Lua scripts whose replies in Redis are deterministic. They avoid addresses, clocks, unseeded random numbers and locales.
import type { FuzzRandom } from '../../fuzz/fuzz-random.ts'

const alternatives = (text: string): string[] => text.trim().split(/\s+\|\s+|\s*\n\s*/)

/** The alternatives of each symbol, separated by bars or line breaks. `$name` stands for a symbol. The first alternative must end. */
const GRAMMAR: Readonly<Record<string, string>> = {
  script: String.raw`
    return $result | return {$shown, $shown, $shown} | return {$shown, $shown, $shown} | return {$call} | return show($call)
    $statement $newline $statement $newline return {$shown, $result}
    redis.setresp(3) return {$shown, $result, redis.pcall($command)}
    return {show(redis.pcall($command)), show(pcall(redis.call, $command)), redis.pcall($command)}
    return show(xpcall(function() $statement return $call end, function(e) return {e} end))`,
  shown: 'show(pcall(function() return $call end))',
  statement: String.raw`
    redis.call($command) | redis.pcall($command) | redis.call('set', KEYS[1], $scalar) | local x = $call | if $value then $mistake end
    for i = 1, $small do redis.pcall($command) end | pcall(function() redis.call($command) $mistake end)`,
  mistake: String.raw`
    error($string) | error($scalar, $level) | error({err = $string}) | error(redis.error_reply($string)) | error() | assert(false, $string)
    x = 1 | local y = missing | redis.call = nil | string.x = 1 | rawset(_G, 'x', 1) | setmetatable(_G, {}) | table.insert(math, 1)
    local t = nil; t.x = 1 | local f = $scalar; f() | local z = {} .. 1 | local = | coroutine.yield() | getmetatable('').__index = nil`,
  level: '0 | 1 | 2',
  result: String.raw`
    $value | $value | {$result, $result} | {ok = $value} | {err = $string} | {double = $number} | {big_number = '$digits$digits'}
    {map = {[$key] = $result}} | {set = {[$key] = true, a = 1}} | {verbatim_string = {format = 'txt', string = $string}}
    redis.status_reply($value) | redis.error_reply($value) | redis.call($command)`,
  command: String.raw`
    'get', KEYS[1] | 'set', KEYS[1], $scalar | 'set', KEYS[2], $number, 'nx', 'get' | 'append', KEYS[1], $string | 'incrby', KEYS[2] .. 'n', $small
    'mget', KEYS[1], KEYS[2] | 'del', KEYS[1] | 'strlen', KEYS[1] | 'getrange', KEYS[1], $small, $small | 'type', KEYS[1] | 'ttl', KEYS[2]
    'echo', $value | 'ping' | 'get' | 'nonsense' | 'multi' | 'set', KEYS[1], 1, 'bad' | 'incrby', KEYS[1], 1.5 | unpack({})`,
  call: '$standard | $standard | $cjson | $cmsgpack | $struct | $bit | $redis',
  standard: String.raw`
    tostring($scalar) | tonumber($scalar) | tonumber('$digits', $base) | tonumber('$numeral') | tonumber('$numeral', $base)
    $number $operator $number | $scalar .. $scalar | $scalar + $scalar | #$table | $number ^ 2 | math.$rounding($number) | math.fmod($number, 7)
    string.format('%$flags$conversion %%%s', $number, $string) | string.format('%d:%$flags$conversion', $number, $scalar) | string.format('%q', $string)
    string.sub($string, $position, $position) | string.byte($string, $position, $position) | string.rep($string, $small) | string.reverse($string)
    string.find($string, '$pattern$pattern', $position) | string.match($string, '$pattern$pattern') | string.gsub($string, '$pattern', '<%0>')
    string.upper($string) | string.char($small) | table.concat($table, $string) | unpack($table, $small, $small) | select($small, $value, $value)
    next($table) | math.randomseed($number), math.random(), math.random($small), math.random($small, 1000) | loadstring('return ' .. $string)
    (function() $mistake end)() | pcall(error, $value) | coroutine.wrap(function(a) coroutine.yield(a, $value) end)($value)
    (function(t) table.sort(t, function(a, b) return a > b end) return t end)({$small, $float, $float, $digits})`,
  operator: '+ | - | * | / | % | < | ==',
  rounding: 'floor | ceil | abs | modf | frexp',
  base: '2 | 8 | 10 | 16 | 36 | 37',
  flags: '1 | 5 | -22 | 020 | + | # | .3 | +24.17 | #.0',
  conversion: 'd | i | u | x | X | o | e | f | g | s | y',
  pattern: '. | %d+ | (%a*) | [^a]- | %z | ^ | () | %b{} | [ | % | (.)%1 | %s',
  position: '$small | $small | $number',
  redis: String.raw`
    redis.sha1hex($value) | redis.sha1hex() | redis.error_reply($value) | redis.status_reply($value) | redis.log($scalar, 'x') | redis.log()
    redis.setresp($small) | redis.setresp() | redis.set_repl($small) | redis.set_repl() | redis.replicate_commands() | redis.call($command)
    redis.pcall($command) | type(redis.REDIS_VERSION_NUM), type(os.clock()), redis.LOG_WARNING, redis.REPL_ALL | redis.breakpoint() | redis.acl_check_cmd('get', KEYS[1])`,
  cjson: String.raw`
    cjson.encode($value) | cjson.encode($table) | cjson.decode([==[ $json ]==]) | cjson.decode(cut([==[ $json ]==], $small)) | cjson.decode($value)
    cjson.decode(cjson.encode($table)) | cjson.encode(cjson.decode([==[ $json ]==])) | cjson.encode($value, 1)
    (function(c) return {c.$setting}, c.encode({$number, $table}), c.decode([==[ $json ]==]) end)(cjson.new())`,
  setting: String.raw`
    encode_number_precision($small) | encode_sparse_array(true, $small, $small) | encode_max_depth($small) | decode_max_depth($small)
    encode_invalid_numbers('null') | encode_invalid_numbers($scalar) | decode_invalid_numbers(false) | encode_keep_buffer(1, 2)`,
  json: String.raw`
    $float | $digits | $numeral | true | false | null | "$escape$escape" | [] | {} | [$json, $json,$json] | [$json,] | {$json: 1}
    {"a": $json, "$escape" : $json} | {"id":$json,"name":"$escape","list":[$json]}`,
  escape: String.raw`a | text | \n | \" | \\ | \/ | \u00e4 | \u0000 | \u20AC | \ud83d\ude00 | \ud83d | \udc00 | \u12 | \x | é`,
  numeral:
    '1 | -0 | 01 | +1 | 1. | .5 | -.5 | 1e | 1E+2 | 0x1F | -0x1.8p1 | 0x | inf | -Infinity | nan | - | 1e999 | ffffffffff | -1 | 1e-320',
  cmsgpack: String.raw`
    cmsgpack.pack($value) | cmsgpack.pack($table, $number, $number) | cmsgpack.pack() | cmsgpack.unpack(cmsgpack.pack($table, $value))
    cmsgpack.unpack($binary) | cmsgpack.unpack(cut(cmsgpack.pack($number, $string), $small)) | cmsgpack.pack({string.byte(string.rep('x', 20), 1, $small)})
    cmsgpack.unpack_one(cmsgpack.pack($small, $number), $small) | cmsgpack.unpack_limit(cmsgpack.pack(1, $number, 3), $small, $small)`,
  struct: String.raw`
    struct.pack('$order$field$field', $number, $number) | struct.pack('$order$option$option', $scalar, $string) | struct.pack('$field$field', 1)
    struct.unpack('$order$option$option', $binary .. $binary) | struct.unpack('$order$field', $binary, $small) | struct.size('$order$option$option')
    struct.unpack('>Bc0sd', struct.pack('>Bc0sd', #ARGV[1], ARGV[1], $string, $number))`,
  order: '< | > | ! | >!4 | !2 | !3',
  field: 'b | B | h | H | i | I | l | L | T | f | d | i3 | I5 | i8 | I12',
  option: '$field | $field | $field | s | c | c0 | c3 | x | z | ? | i33',
  bit: String.raw`
    bit.tobit($scalar) | bit.bnot($number) | bit.bswap($number) | bit.tohex($number) | bit.tohex($number, $small) | bit.$binaryOperation($number, $number)
    bit.$binaryOperation($number, $small, $value) | bit.$binaryOperation($value)`,
  binaryOperation: 'band | bor | bxor | lshift | rshift | arshift | rol | ror',
  value: '$scalar | $scalar | $scalar | $table | $table | cjson.null | type',
  table:
    '{} | {$value, $value, $value} | {[$key] = $value, [$key] = $value} | {$scalar, id = $value, name = $string} | {$number, $string} | ARGV',
  // Redis's `cjson` loses integer keys from 2^31 on, and the manual lists that difference.
  key: '$small | $small | $string | $float % 1000',
  scalar: '$number | $number | $number | $string | $string | $string | true | false | nil',
  string: String.raw`$binary | $binary | '' | 'word' | 'two words' | '-CODE a\r\nb\n' | '{"a/b"}' | '$digits' | ' 1.5 ' | ARGV[1] | ARGV[2] | string.rep('ab', 150)`,
  number:
    '$small | ($float) | ($float) | $digits | (-$digits) | ($digits / 8) | (2 ^ $power + $small) | (-2 ^ $power + $small) | $special',
  power: '5 | 7 | 8 | 15 | 16 | 31 | 32 | 53 | 63 | 64',
  special: '0.1 | 0.5 | 2.5 | 1e15 | 1e17 | 1e308 | 5e-324 | math.huge | (-math.huge) | math.pi',
  small: '1 | 0 | 1 | 2 | 2 | 3 | 4 | 7 | 12 | 17 | (-1) | (-3)',
}
const RULES = new Map(Object.entries(GRAMMAR).map(([symbol, text]) => [symbol, alternatives(text)]))
const DEPTH_MAX = 9

/** A reply drops fractions and named fields, so `show` prints values in full. `cut` removes one byte. */
export const PRELUDE: string = `
  local function show(...)
    local out = {}
    for i = 1, select('#', ...) do
      local v = select(i, ...)
      if type(v) == 'table' then
        local fields = {}
        for key, value in pairs(v) do fields[#fields + 1] = show(key, value) end
        out[i] = '{' .. table.concat(fields, '; ') .. '}'
      elseif type(v) == 'number' then out[i] = string.format('%.17g', v)
      elseif type(v) == 'string' then out[i] = '<' .. v .. '>'
      else out[i] = type(v) == 'boolean' and tostring(v) or type(v) end
    end
    return table.concat(out, ' ')
  end
  local function cut(s, i) return s:sub(1, i - 1) .. s:sub(i + 1) end
`

export function generateScript(random: FuzzRandom): string {
  return expand(random, 'script', 0)
}

export function generateBytes(random: FuzzRandom): Buffer {
  return Buffer.from(
    Array.from({ length: random.below(16) }, () => (random.chance(0.05) ? 0 : random.below(256))),
  )
}

function expand(random: FuzzRandom, symbol: string, depth: number): string {
  const digits = (): string =>
    [1 + random.below(9), ...Array.from({ length: random.below(19) }, () => random.below(10))].join('')
  if (symbol === 'newline') return '\n'
  if (symbol === 'digits') return digits()
  if (symbol === 'float') return `${random.pick(['', '-'])}0.${digits()}e${random.below(30) - 8}`
  if (symbol === 'binary') return `'${[...generateBytes(random)].map((byte) => `\\${byte}`).join('')}'`
  const rules = RULES.get(symbol)
  if (rules === undefined) throw new Error(`the grammar has no symbol ${symbol}`)
  const rule = random.pick(depth < DEPTH_MAX ? rules : rules.slice(0, 1))
  return rule.replaceAll(/\$(\w+)/g, (_, inner: string) => expand(random, inner, depth + 1))
}
