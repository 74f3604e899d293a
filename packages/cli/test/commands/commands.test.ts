import { QuorateError } from '@quorate/protocol'
import { buildVersion } from '@quorate/runtime'
import { beforeEach, expect, test, vi } from 'vitest'
import { openTerminal, type Terminal } from '../support/fake-cache.ts'

let terminal: Terminal
beforeEach(() => {
  terminal = openTerminal()
})

test('get prints a string without quotes, followed by a newline', async () => {
  terminal.cache.entries.set('k', { value: 'two words', version: 4 })
  expect(await terminal.type('get', 'k')).toEqual({ code: 0, out: 'two words\n', err: '' })
})

test('get prints every value other than a string as JSON', async () => {
  terminal.cache.entries.set('k', { value: { name: 'Ada', bytes: Buffer.from('hi') }, version: 4 })
  expect((await terminal.type('get', 'k')).out).toBe('{"name":"Ada","bytes":{"base64":"aGk="}}\n')
  terminal.cache.entries.set('k', { value: 5, version: 4 })
  expect((await terminal.type('get', 'k')).out).toBe('5\n')
})

test('get passes on --consistency and --max-age, --max-age alone means a stale read, and -o json shows the age', async () => {
  terminal.cache.entries.set('k', { value: 'v', version: 4, age: 12.5 })
  await terminal.type('get', 'k')
  await terminal.type('get', 'k', '--consistency', 'lease')
  await terminal.type('get', 'k', '--consistency', 'stale')
  await terminal.type('get', 'k', '--max-age', '5s')
  await terminal.type('get', 'k', '--max-age', '0')
  expect(terminal.cache.reads).toEqual([
    {},
    { consistency: 'lease' },
    { consistency: 'stale' },
    { consistency: 'stale', maxAge: 5_000 },
    { consistency: 'stale', maxAge: 0 },
  ])
  expect((await terminal.type('get', 'k', '-o', 'json')).out).toBe(
    '{"key":"k","value":"v","version":4,"age":12.5}\n',
  )
})

test('get of a missing key prints nothing and exits 3', async () => {
  expect(await terminal.type('get', 'k')).toEqual({ code: 3, out: '', err: '' })
})

test('get -o json prints the key, value and version', async () => {
  terminal.cache.entries.set('k', { value: 'v', version: 4 })
  expect((await terminal.type('get', 'k', '-o', 'json')).out).toBe('{"key":"k","value":"v","version":4}\n')
})

test('set stores text as a string and an integer argument as an integer, so that incr can change it', async () => {
  await terminal.type('set', 'text', '5 apples')
  await terminal.type('set', 'count', '-5')
  expect(terminal.cache.entries.get('text')?.value).toBe('5 apples')
  expect(terminal.cache.entries.get('count')?.value).toBe(-5)
  expect(await terminal.type('incr', 'count')).toEqual({ code: 0, out: '-4\n', err: '' })
  expect(await terminal.type('incr', 'count', '-6')).toEqual({ code: 0, out: '-10\n', err: '' })
})

test('incr --ttl sets the time to live of a new counter, and keeps the deadline of an existing counter', async () => {
  expect(await terminal.type('incr', 'visits', '--ttl', '60s')).toEqual({ code: 0, out: '1\n', err: '' })
  expect(await terminal.type('incr', 'visits', '2', '--ttl', '5m')).toEqual({ code: 0, out: '3\n', err: '' })
  expect(terminal.cache.entries.get('visits')?.expiresAt).toBe(60_000)
  expect((await terminal.type('incr', 'visits', '--ttl', '60')).code).toBe(2)
})

test('set --json stores the parsed value, and refuses invalid JSON', async () => {
  await terminal.type('set', 'k', '{"a":[1,null]}', '--json')
  expect(terminal.cache.entries.get('k')?.value).toEqual({ a: [1, null] })
  const { code, err } = await terminal.type('set', 'k', 'text', '--json')
  expect(code).toBe(2)
  expect(err).toContain('hint: ')
})

test('set with a false condition exits 3 and reports the current entry', async () => {
  await terminal.type('set', 'k', 'first')
  expect((await terminal.type('set', 'k', 'second', '--if-absent')).code).toBe(3)
  expect((await terminal.type('set', 'other', 'v', '--if-present')).err).toBe(
    'condition false: no such key\n',
  )
  const lost = await terminal.type('set', 'k', 'second', '--if-version', '9', '-o', 'json')
  expect(lost).toEqual({ code: 3, out: '{"applied":false,"version":1,"value":"first"}\n', err: '' })
  expect((await terminal.type('set', 'k', 'second', '--if-version', '1')).code).toBe(0)
  expect(terminal.cache.entries.get('k')?.value).toBe('second')
})

test('set refuses contradictory conditions with exit code 2', async () => {
  for (const flags of [
    ['--if-absent', '--if-present'],
    ['--if-version', '1', '--if-absent'],
    ['--if-present', '--if-version', '1'],
  ])
    expect((await terminal.type('set', 'k', 'v', ...flags)).code, flags.join(' ')).toBe(2)
  expect(terminal.cache.entries.size).toBe(0)
})

test('-o name prints the key that was found or changed, and -o yaml and -o jsonl print the fields of -o json', async () => {
  const out = async (...args: string[]) => (await terminal.type(...args)).out
  expect(await out('set', 'k', '5', '-o', 'name')).toBe('k\n')
  expect(await out('set', 'k', '6', '--if-absent', '-o', 'name')).toBe('')
  expect(await out('get', 'k', '-o', 'name')).toBe('k\n')
  expect(await out('get', 'k', '-o', 'yaml')).toBe('key: k\nvalue: 5\nversion: 1\n')
  expect(await out('get', 'k', '-o', 'jsonl')).toBe('{"key":"k","value":5,"version":1}\n')
  expect(await out('incr', 'k', '-o', 'yaml')).toBe('value: 6\n')
  expect(await out('touch', 'k', '1m', '-o', 'name')).toBe('k\n')
  expect(await out('del', 'k', '-o', 'name')).toBe('k\n')
  expect(await out('del', 'k', '-o', 'name')).toBe('')
})

test('del exits 0 if the key existed, and 3 otherwise', async () => {
  await terminal.type('set', 'k', 'v')
  expect(await terminal.type('del', 'k')).toEqual({ code: 0, out: '', err: '' })
  expect(await terminal.type('del', 'k', '-o', 'json')).toEqual({
    code: 3,
    out: '{"deleted":false}\n',
    err: '',
  })
})

test('set --ttl, touch and persist change the time to live, and get -o json shows the deadline', async () => {
  const json = async () => (await terminal.type('get', 'k', '-o', 'json')).out
  await terminal.type('set', 'k', 'v', '--ttl', '60s')
  expect(await json()).toBe('{"key":"k","value":"v","version":1,"expiresAt":60000}\n')
  for (const ttl of ['1.1h', '2.2d', '1.5h'])
    expect(await terminal.type('touch', 'k', ttl)).toMatchObject({ code: 0 })
  expect(await json()).toContain('"expiresAt":5400000')
  expect((await terminal.type('persist', 'k', '-o', 'json')).out).toBe('{"found":true}\n')
  expect(await json()).not.toContain('expiresAt')
  for (const args of [
    ['touch', 'none', '7d'],
    ['persist', 'none'],
  ])
    expect(await terminal.type(...args)).toEqual({ code: 3, out: '', err: '' })
})

test('--endpoints and --timeout are passed to the client', async () => {
  await terminal.type('get', 'k', '--endpoints', 'quorate://a:1,b', '--timeout', '2s')
  await terminal.type('get', 'k')
  expect(terminal.connections).toEqual([
    { endpoints: ['a:1', 'b:7400'], timeout: 2000 },
    { endpoints: [7400, 7401, 7402].map((port) => `127.0.0.1:${port}`), timeout: 5000 },
  ])
})

test('client options may precede the command name, and options after the name take precedence', async () => {
  await terminal.type('set', 'k', 'v')
  const leading = ['-o', 'json', '--endpoints', 'a:1', '--timeout=2s', '--color', 'always']
  const json = { code: 0, out: '{"key":"k","value":"v","version":1}\n', err: '' }
  expect(await terminal.type(...leading, 'get', 'k')).toEqual(json)
  expect(terminal.connections.at(-1)).toEqual({ endpoints: ['a:1'], timeout: 2000 })
  expect((await terminal.type(...leading, 'get', 'k', '-o', 'yaml', '--timeout', '3s')).out).toContain(
    'key: k',
  )
  expect(terminal.connections.at(-1)).toEqual({ endpoints: ['a:1'], timeout: 3000 })
  vi.stubEnv('QUORATE_OUTPUT', 'yaml')
  expect(await terminal.type('-ojson', 'get', 'k')).toEqual(json)
  vi.unstubAllEnvs()
  expect((await terminal.type('-o', 'json', 'config', 'print', 'dev')).out).toMatch(/^\[\{"setting"/)
  expect((await terminal.type('-o', 'json', 'config', 'print')).out).toMatch(/^\[\{"setting"/)
  const refused = async (...args: string[]) => {
    const { code, out, err } = await terminal.type(...args)
    expect([code, out]).toEqual([2, ''])
    return err
  }
  expect(await refused('-o', 'xml', 'get', 'k')).toContain("argument 'xml' is invalid")
  expect(await refused('-o', 'yaml', 'replay', 'file')).toContain("argument 'yaml' is invalid")
  expect(await refused('-o', 'json', 'dev')).toContain('"dev" has no option -o, --output <format>')
})

test('a client command closes its connection, even after a failure', async () => {
  await terminal.type('get', 'k')
  terminal.cache.failure = new QuorateError('TIMEOUT', 'unknown', 'late')
  await terminal.type('get', 'k')
  expect(terminal.cache.closed).toBe(2)
})

test('a command with an unknown outcome exits 6, and prints the error code, outcome and hint', async () => {
  terminal.cache.failure = new QuorateError('TIMEOUT', 'unknown', 'no answer in 5 s', {
    hint: 'read it back',
  })
  expect(await terminal.type('set', 'k', 'v')).toEqual({
    code: 6,
    out: '',
    err: 'error: TIMEOUT (unknown): no answer in 5 s\nhint: read it back\n',
  })
  const { err } = await terminal.type('set', 'k', 'v', '-o', 'json')
  expect(JSON.parse(err)).toEqual({
    code: 'TIMEOUT',
    outcome: 'unknown',
    message: 'no answer in 5 s',
    hint: 'read it back',
  })
})

test('a failed command exits 1 if nothing was done, 2 for an invalid key, and 4 without a connection', async () => {
  const exit = async (code: 'NO_LEADER' | 'KEY_INVALID' | 'CANNOT_CONNECT') => {
    terminal.cache.failure = new QuorateError(code, 'not-done', 'x')
    return (await terminal.type('get', 'k')).code
  }
  expect([await exit('NO_LEADER'), await exit('KEY_INVALID'), await exit('CANNOT_CONNECT')]).toEqual([
    1, 2, 4,
  ])
})

test('any failure to connect exits 4, except that an invalid argument exits 2', async () => {
  const exit = async (code: 'BAD_FRAME' | 'NO_LEADER' | 'TIMEOUT' | 'WRONG_CLUSTER' | 'ARGUMENT_INVALID') => {
    const refusing = openTerminal()
    refusing.refusal = new QuorateError(code, 'not-done', 'x', { hint: 'look' })
    const { code: ended, err } = await refusing.type('get', 'k')
    expect(err).toContain('hint: look')
    return ended
  }
  for (const code of ['BAD_FRAME', 'NO_LEADER', 'TIMEOUT', 'WRONG_CLUSTER'] as const)
    expect(await exit(code)).toBe(4)
  expect(await exit('ARGUMENT_INVALID')).toBe(2)
})

test('a command that is interrupted by Ctrl-C exits 130', async () => {
  terminal.interruption.abort()
  terminal.cache.failure = new QuorateError('ABORTED', 'unknown', 'aborted')
  expect((await terminal.type('set', 'k', 'v')).code).toBe(130)
})

test('an invalid command line prints an error and exits 2', async () => {
  for (const args of [
    ['frobnicate'],
    ['get'],
    ['get', 'k', 'extra'],
    ['get', 'k', '--endpoints', 'a:b'],
    ['get', 'k', '--timeout', 'soon'],
    ['get', 'k', '-o', 'xml'],
    ['get', 'k', '--consistency', 'eventual'],
    ['get', 'k', '--max-age', 'old'],
    ['incr', 'k', '1.5'],
    ['set', 'k', 'v', '--if-version', '0'],
    ['set', 'k', 'v', '--ttl', '60'],
    ['set', 'k', 'v', '--ttl', '0s'],
    ['set', 'k', 'v', '--ttl', '3653d'],
    ['touch', 'k', '1.5ms'],
    ['touch', 'k'],
    ['dev', '--nodes', '0'],
    ['dev', '--port', '65500'],
    ['serve', '--id', 'n1'],
  ]) {
    const { code, out, err } = await terminal.type(...args)
    expect({ code, out }, args.join(' ')).toEqual({ code: 2, out: '' })
    expect(err, args.join(' ')).toMatch(/error: /)
  }
})

test('a mistyped command gets a suggestion', async () => {
  const meant = [
    [['GET', 'user:1'], 'did you mean quorate get user:1?'],
    [['user:1', 'get'], 'the command comes first: quorate get user:1'],
    [['delete', 'k'], 'did you mean quorate del KEY?'],
    [['keys'], 'did you mean quorate scan?'],
    [['ttl', 'k'], 'did you mean quorate get KEY -o json?'],
    [['stauts'], 'did you mean quorate status?'],
    [['frobnicate'], 'quorate --help lists the commands'],
  ] as const
  for (const [args, hint] of meant) {
    const { code, err } = await terminal.type(...args)
    expect([code, err]).toEqual([2, `error: unknown command "${args[0]}"\nhint: ${hint}\n`])
  }
  const hint = async (...args: string[]) => (await terminal.type(...args)).err
  expect(await hint('set', 'k', 'two', 'words')).toMatch(/quorate set --help[^]*hint: .*between quotes/)
  expect(await hint('set', 'k', '-x')).toContain('hint: put -- before a key or value that begins with -')
  expect(await hint('set', 'k', '{name:Ada}', '--json')).toContain('hint: the shell strips double quotes')
})

test('the message "no such key" is printed only on a terminal', async () => {
  const screen = openTerminal({ errIsTerminal: true })
  for (const args of [
    ['get', 'k'],
    ['del', 'k'],
    ['persist', 'k'],
  ]) {
    expect(await screen.type(...args)).toEqual({ code: 3, out: '', err: 'no such key: k\n' })
    expect((await screen.type(...args, '-o', 'name')).err).toBe('')
  }
})

test('--help and --version exit 0', async () => {
  expect((await terminal.type('--help')).out).toContain('status')
  expect((await terminal.type('--version')).out).toBe(`${buildVersion}\n`)
})
