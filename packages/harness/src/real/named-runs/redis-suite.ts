// Runs Redis's own test suite against a node's plain port, except for the tests listed in packages/redis/suite/skip.txt. The tests of collections,
// transactions and scripts run without their settings for Redis's encodings.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { stripVTControlCharacters } from 'node:util'
import { requireReferenceRedis } from '../redis-comparison/reference-redis.ts'
import { sideBySide } from '../redis-comparison/side-by-side.ts'
import { checkRun } from '../command-line/check-run.ts'
import { installFlag, text as textFlag } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { printLine } from '../../shared/command-line/output.ts'

const FILES = ['type/string', 'type/incr', 'expire', 'protocol', 'scan', 'quit', 'pubsub', 'tracking']
const FIELD_EXPIRY = 'type/hash-field-expire'
/** These files run from an adapted copy. `type/list-2` is left out, because `TAGS` excludes all its tests. */
const ADAPTED_FILES = [
  'keyspace',
  'type/hash',
  FIELD_EXPIRY,
  'type/set',
  'type/zset',
  'type/list',
  'type/list-3',
  'type/stream',
  'hyperloglog',
  'bitops',
  'bitfield',
  'type/stream-cgroups',
  'multi',
  'scripting',
  'sort',
]
/** Excludes slow tests, and tests that need Redis-specific debug or config switches, a replica, or Redis's data files. */
const TAGS = '-needs:debug -needs:pfdebug -slow -needs:repl -needs:save -needs:config-maxmemory'
/** Each file has a timeout, because a hanging test would otherwise block the results of all the others. */
const FILE_TIMEOUT_MS = 600_000
const skipFile = fileURLToPath(new URL('../../../../redis/suite/skip.txt', import.meta.url))

/**
 * The tests of collections set the sizes at which Redis changes its encodings, and turn its snapshots off. Quorate has no such
 * settings, so this Tcl code keeps them from the node, and the tests run anyway.
 */
const IGNORE_ENCODING_SETTINGS = `
rename r r_unfiltered
proc r {args} {
  if {[lindex $args 0] eq {config} && [regexp {^(hash|set|zset|list|stream)-|^save$} [lindex $args 2]]} { return {ignored 0} }
  r_unfiltered {*}$args
}
`

interface Counts {
  passed: number
  /** The tests that the skip file names. */
  leftOut: number
  readonly failed: string[]
}

const summaryOf = ({ passed, failed, leftOut }: Counts, control: Counts): string =>
  `${passed} passed, ${failed.length} failed, ${leftOut} left out; redis-server: ${control.passed} passed, ${control.failed.length} failed`

const sumOf = (all: readonly Counts[]): Counts => ({
  passed: all.reduce((sum, { passed }) => sum + passed, 0),
  leftOut: all.reduce((sum, { leftOut }) => sum + leftOut, 0),
  failed: all.flatMap(({ failed }) => failed),
})

export const redisSuite: NamedRun = checkRun({
  name: 'redis-suite',
  about: 'run the Redis test suite against a node, and against redis-server as the control',
  flags: {
    only: textFlag('run only the files whose names match this regular expression'),
    install: installFlag,
  },
  packages: { tcl: 'tclsh' },
  operand: ['[dir]', 'the source directory of Redis 7.4.12 (default: .)'],
  check: async ({ only, install }, directory, [given = '.']) => {
    const source = path.resolve(given)
    if (!existsSync(path.join(source, 'runtest')))
      throw new HarnessUsageError(
        `${source} has no runtest script: pass the source directory of Redis 7.4.12`,
      )
    const files = [...FILES, ...ADAPTED_FILES].filter((file) => new RegExp(only).test(file))
    if (files.length === 0) throw new HarnessUsageError(`no file of the suite matches ${only}`)
    await requireReferenceRedis(install)
    const adaptedSource = adaptSuite(source, path.join(directory, 'suite'))
    const ours: Counts[] = []
    const controls: Counts[] = []
    await sideBySide(directory, async ({ redis, quorate }) => {
      // Run the files sequentially, because their tests use the same database and would interfere.
      for (const file of files) {
        const control = await runFile(file === FIELD_EXPIRY ? adaptedSource : source, file, redis, [])
        const counts = await runFile(ADAPTED_FILES.includes(file) ? adaptedSource : source, file, quorate, [
          '--skipfile',
          skipFile,
        ])
        printLine(`${file}: ${summaryOf(counts, control)}`)
        ours.push(counts)
        controls.push(control)
      }
    })
    printLine(summaryOf(sumOf(ours), sumOf(controls)))
    return sumOf(ours).failed
  },
})

/** Copies the suite without the steps that a node cannot take. Returns the copy's directory. */
function adaptSuite(source: string, copy: string): string {
  for (const name of ['runtest', 'tests'])
    cpSync(path.join(source, name), path.join(copy, name), { recursive: true })
  const rewrite = (file: string, change: (code: string) => string): void => {
    const target = path.join(copy, 'tests', `${file}.tcl`)
    writeFileSync(target, change(readFileSync(target, 'latin1')), 'latin1')
  }
  for (const file of ADAPTED_FILES) rewrite(`unit/${file}`, (code) => IGNORE_ENCODING_SETTINGS + code)
  // No external server may run the tests of field expiry, because a few of them turn the active expiry off. Their last part needs replicas.
  rewrite(`unit/${FIELD_EXPIRY}`, (code) =>
    code
      .slice(0, code.lastIndexOf('\nstart_server'))
      .replaceAll(/^start_server .*/gm, 'start_server {} {')
      .replaceAll(/r debug set-active-expire \d/g, ''),
  )
  // Most tests of scripts run a second time as functions, which Quorate does not have.
  rewrite('unit/scripting', (code) => code.replace('is_eval {0 1}', 'is_eval {1}'))
  // The data of the tests of SORT would take 66,000 commits in a row, so transactions load it.
  rewrite('unit/sort', (code) =>
    code
      .replace('r del tosort', '$&; r multi')
      .replace('set seenrand($rint) x', '$&; if {$i % 200 == 0} {r exec; r multi}')
      .replace('set sorted [lsort', 'r exec; $&'),
  )
  return copy
}

async function runFile(
  source: string,
  file: string,
  port: number,
  skips: readonly string[],
): Promise<Counts> {
  const options = ['--host', '127.0.0.1', '--port', String(port), '--clients', '1', '--durable']
  const limits = ['--ignore-encoding', '--ignore-digest', '--tags', TAGS, ...skips]
  const child = spawn(path.join(source, 'runtest'), [...options, '--single', `unit/${file}`, ...limits], {
    cwd: source,
    stdio: ['ignore', 'pipe', 'inherit'],
    timeout: FILE_TIMEOUT_MS,
  })
  const [colored, [code]] = await Promise.all([text(child.stdout), once(child, 'close')])
  const output = stripVTControlCharacters(colored)
  const passed = output.match(/^\[ok\]:/gm)?.length ?? 0
  const failed = [...output.matchAll(/^\[(?:err|exception)\]: (.*)/gm)].map(([, what = '']) => what)
  // Report a file that crashed or passed no tests as a failure, because it has proved nothing.
  if ((code !== 0 || passed === 0) && failed.length === 0)
    failed.push(`${file} exited with ${code ?? 'a signal'}`)
  return { passed, failed, leftOut: output.match(/^\[skip\]:/gm)?.length ?? 0 }
}
