// Sends generated scripts to a node and to redis-server, and compares the replies (docs/guide/scripts.md, "Differences from Redis").
import { requireReferenceRedis } from '../../redis-comparison/reference-redis.ts'
import { sideBySide } from '../../redis-comparison/side-by-side.ts'
import { RespClient, splitArgs } from '../../../shared/store/resp-client.ts'
import { checkRun } from '../../command-line/check-run.ts'
import { count, installFlag } from '../../../shared/command-line/flags.ts'
import type { NamedRun } from '../../../shared/command-line/named-run.ts'
import { FuzzRandom } from '../../fuzz/fuzz-random.ts'
import { printLine } from '../../../shared/command-line/output.ts'
import { PRELUDE, generateBytes, generateScript } from './generated-scripts.ts'

const LIBRARIES = ['cjson', 'cmsgpack', 'struct', 'bit']

export const luaAnswers: NamedRun = checkRun({
  name: 'lua-answers',
  about: 'compare the replies to generated Lua scripts with those of redis-server',
  flags: {
    scripts: count('number of scripts', 10_000),
    seed: count('seed of the first script', 1),
    install: installFlag,
  },
  check: async ({ scripts, seed, install }, directory) => {
    await requireReferenceRedis(install)
    return sideBySide(directory, ({ redis, quorate }) => compare([redis, quorate], seed, scripts))
  },
})

async function compare(ports: readonly number[], firstSeed: number, scripts: number): Promise<string[]> {
  const open = (): Promise<RespClient[]> => Promise.all(ports.map((port) => RespClient.open(port)))
  let clients = await open()
  const send = (command: readonly Buffer[]): Promise<string[]> =>
    Promise.all(clients.map((client) => client.request(command)))
  const violations: string[] = []
  const counts = new Map<string, number>()
  const note = (what: string): void => void counts.set(what, (counts.get(what) ?? 0) + 1)
  for (let seed = firstSeed; seed < firstSeed + scripts; seed++) {
    const random = new FuzzRandom(seed, 'lua', 0)
    const script = generateScript(random)
    // Each script has its own keys, because Redis keeps the writes of a script that fails.
    const keys = splitArgs(`2 {${seed}}a {${seed}}b`)
    await send(splitArgs(`hello ${2 + (seed % 2)}`))
    const [expected = '', found = ''] = await send([
      Buffer.from('eval'),
      Buffer.from(PRELUDE + script),
      ...keys,
      generateBytes(random),
      generateBytes(random),
    ])
    for (const library of LIBRARIES) if (script.includes(`${library}.`)) note(`use ${library}`)
    if (expected.startsWith('-')) note('end with an error')
    if (found === expected) note('have the same reply')
    else if (expected.startsWith('-') && found.startsWith(`${expected} `)) {
      // Redis 8.8.0 leaves the line breaks in an uncaught error, so the rest of its text would pass for the next reply.
      note('have an error that Redis breaks into lines')
      for (const client of clients) client.close()
      clients = await open()
    } else violations.push(`seed ${seed}: ${script}\n  Redis:   ${expected}\n  Quorate: ${found}`)
  }
  for (const client of clients) client.close()
  for (const what of [...counts.keys()].toSorted())
    printLine(`${counts.get(what)} of ${scripts} scripts ${what}`)
  return violations
}
