// Every command line that a message proposes parses, and the habits of other tools get the right flag.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { type Command, CommanderError } from 'commander'
import { expect, test, vi } from 'vitest'
import { foreignFlags } from '../../src/usage/foreign-usage.ts'
import { type CliContext, createProgram } from '../../src/run.ts'
import { openTerminal } from '../support/fake-cache.ts'

const ignore = (): void => undefined
const withSubcommands = (command: Command): Command[] => [
  command,
  ...command.commands.flatMap(withSubcommands),
]

/** The real program, except that it runs no command, and accepts a placeholder in capitals for any value. */
const program = await createProgram([], { out: ignore, err: ignore } as unknown as CliContext, ignore)
program.hook('preAction', () => {
  throw new CommanderError(0, 'parsed', '')
})
for (const command of withSubcommands(program))
  for (const target of [...command.options, ...command.registeredArguments]) {
    const { parseArg } = target
    if (parseArg !== undefined)
      target.parseArg = <T>(text: string, before: T): T =>
        /[A-Z]{3}/.test(text) ? (text as T) : parseArg(text, before)
  }

/** Resolves with the lines that do not parse, each with its error. */
async function refused(lines: Iterable<string>): Promise<string[]> {
  const errors: string[] = []
  for (const line of lines) {
    const [, ...args] = (line.match(/'[^']*'|\S+/g) ?? []).map((word) => word.replace(/^'(.*)'$/, '$1'))
    await program.parseAsync(args, { from: 'user' }).catch((error: unknown) => {
      if (!(error instanceof CommanderError && error.exitCode === 0)) errors.push(`${line}: ${String(error)}`)
    })
  }
  return errors
}

/** A command line begins a text, or follows a quote, a colon or an operator of the shell. It ends at the next of these. */
const COMMAND_LINE =
  /(?<=^|["`(]|[:|&] |mean |[Ss]ee )quorate(?: (?:'[^']*'|(?:[^\s"`;,|&<>()?]|,(?=\S))+))+/g
const linesIn = (text: string): string[] => text.match(COMMAND_LINE) ?? []

/** Returns the string literals that mention the program, with a placeholder for each interpolation. */
function textsOf(source: string): string[] {
  return source
    .replaceAll(/' \+\n\s*'/g, '')
    .split('\n')
    .filter((line) => line.includes('quorate ') && !/^\s*(?:\/\/|\/?\*)/.test(line))
    .flatMap(
      (line) =>
        line
          .replaceAll(/\$\{(?:[^{}]|\{[^{}]*\})*\}/g, (code) =>
            code.includes('quorate ') ? `\` ${code} \`` : 'VALUE',
          )
          .match(/(['"`]).*?\1/g) ?? [],
    )
    .map((literal) => literal.slice(1, -1).replaceAll('\\n', '\n'))
}

/** Texts that begin like a command line, but are none: magic bytes, a sentence, and texts whose command is a variable. */
const NO_COMMAND = /^quorate (?:tags|fill|coll|brot|flight recording 1|import reads .*|VALUE(?: -)?)$/

test('every command line in a message, a hint or a help text parses', async () => {
  const packages = path.join(import.meta.dirname, '../../..')
  const files = readdirSync(packages)
    .filter((name) => !['bench', 'harness', 'README.md'].includes(name))
    .map((name) => path.join(packages, name, 'src'))
    .flatMap((src) =>
      readdirSync(src, { recursive: true, encoding: 'utf8' }).map((file) => path.join(src, file)),
    )
    .filter((file) => file.endsWith('.ts'))
  // A text such as `use "quorate copy"` only names a command, and needs no arguments.
  const names = program.commands.flatMap((command) => [
    `quorate ${command.name()}`,
    ...command.commands.map((inner) => `quorate ${command.name()} ${inner.name()}`),
  ])
  const lines = new Set(
    files
      .flatMap((file) => textsOf(readFileSync(file, 'utf8')))
      .flatMap((text) => linesIn(text).filter((line) => line === text || !names.includes(line)))
      .filter((line) => !NO_COMMAND.test(line))
      .map((line) => line.replace('config print VALUE', 'config print serve')),
  )
  expect(lines.size).toBeGreaterThan(150)
  expect(await refused(lines)).toEqual([])
})

test('the hint for a foreign flag names only flags that its commands have', () => {
  for (const { needs, hint } of foreignFlags) {
    const flagLists = withSubcommands(program)
      .map(({ options }) => options.flatMap(({ long, short }) => [long, short]))
      .filter((flags) => flags.includes(needs))
    expect(flagLists, needs).not.toEqual([])
    for (const flags of flagLists)
      expect(flags, hint).toEqual(expect.arrayContaining(hint.match(/(?<= )-[a-z-]+/g) ?? []))
  }
})

test.each([
  ['list nodes', 'the command comes first: quorate nodes\n'],
  ['nodes list -o json', 'did you mean quorate nodes -o json?'],
  ['node list', 'did you mean quorate nodes?'],
  ['nodes drain n4', 'did you mean quorate node drain n4?'],
  ['member list', 'did you mean quorate nodes?'],
  ['endpoint health', 'did you mean quorate health?'],
  ['snapshot restore b', 'did you mean quorate restore FILE?'],
  ['put status 1', 'did you mean quorate set KEY VALUE?'],
  ['setnx k v', 'did you mean quorate set KEY VALUE --if-absent?'],
  ['n1 status', 'see quorate status --help'],
  ['SET k v EX 60', 'See quorate set --help'],
  ['DEL k --endpoints 127.0.0.1:1', 'did you mean quorate del k --endpoints 127.0.0.1:1?'],
  ['node drian n4 --dry-run', 'did you mean quorate node drain n4 --dry-run?'],
  ['GET k --endpoints secret@127.0.0.1:1', 'See quorate get --help'],
  ['get k --json', 'use -o json'],
  ['get k --write-out=json', 'use -o json'],
  ['-p 7400 get k', '--endpoints HOST:PORT'],
  ['-a secret get k', 'QUORATE_TOKEN'],
  ['node drain n4 --cacert ca.pem', '--tls-ca FILE'],
  ['--ttl 5s set k v', 'put --ttl after the command'],
  ['set k v EX 60 NX', '--ttl 60s\nhint: use --if-absent'],
  ['get user: --prefix', 'quorate scan PREFIX'],
  ['--scan --pattern user:*', 'quorate scan PREFIX'],
  ['watch user: --prefix', 'quorate watch PREFIX'],
  ['del user: --prefix', '--prefix user:'],
  ['set k v --tll 5s', 'Did you mean --ttl?'],
])('"%s" runs nothing, and gets the hint %j', async (line, hint) => {
  const terminal = openTerminal()
  const { code, err } = await terminal.type(...line.split(' '))
  expect([code, terminal.connections, err]).toEqual([2, [], expect.stringContaining(hint)])
  expect(err).not.toMatch(/put -- before|secret/)
  expect(await refused(linesIn(err))).toEqual([])
})

test('-h with a host prints the help and names --endpoints, and -h alone prints only the help', async () => {
  const terminal = openTerminal()
  expect((await terminal.type('-h', 'localhost', '-p', '7400', 'get', 'k')).err).toContain(
    '--endpoints HOST:PORT',
  )
  expect(await terminal.type('get', '-h')).toMatchObject({ code: 0, err: '' })
})

test('a proposal drops no key, even one with the name "list"', async () => {
  const { err } = await openTerminal().type('SET', 'list', 'a', 'b')
  expect(err).toContain('did you mean "set"? See quorate set --help')
})

test('version prints what --version prints', async () => {
  const shell = openTerminal()
  expect(await shell.type('version')).toEqual(await shell.type('--version'))
})

test.each(['redis://h:6379', 'rediss://user:hunter2@h:6380/0'])(
  '%s as an endpoint is explained',
  async (url) => {
    const { code, err } = await openTerminal().type('status', '--endpoints', url)
    expect(code).toBe(2)
    expect(err).toContain('A Redis URL names the Redis port')
    expect(err).not.toContain('hunter2')
  },
)

test('invalidate takes a tag with * literally, and says so', async () => {
  const shell = openTerminal()
  const invalidate = vi.fn<(tags: string[], options: unknown) => Promise<void>>(async () => undefined)
  Object.assign(shell.cache, { invalidate })
  const { code, err } = await shell.type('invalidate', 'user:*')
  expect(code).toBe(0)
  expect(err).toContain('tags have no patterns')
  expect(invalidate).toHaveBeenCalledWith(['user:*'], expect.anything())
  expect((await shell.type('invalidate', 'user:1')).err).toBe('')
})
