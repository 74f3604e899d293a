// Runs `backup`, `restore`, `export` and `import` against a simulated cluster.
import { Command } from 'commander'
import { expect, vi } from 'vitest'
import { addBackup } from '../../../cli/src/commands/backup.ts'
import { addExport } from '../../../cli/src/commands/export.ts'
import { addImport } from '../../../cli/src/commands/import.ts'
import { addRestore } from '../../../cli/src/commands/restore.ts'
import type { CliCache, CliContext } from '../../../cli/src/context.ts'
import { wallMsAt } from '../../src/simulator/cluster/simulated-process.ts'
import type { NearWorld } from '../support/near-world.ts'

/** Demands exit code 0, and resolves with the command's summary. */
export async function runCommand<Summary>(near: NearWorld, ...args: string[]): Promise<Summary> {
  let [out, err, code] = ['', '', -1]
  const context: CliContext = {
    ...({} as CliContext),
    out: (text) => (out += text),
    err: (text) => (err += text),
    drainOutput: async () => true,
    signal: new AbortController().signal,
    screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
    connect: async (_, { codec, tagScope }) =>
      drivingTime(near, (await near.program({ codec, tagScope })).cache) as CliCache,
  }
  const program = new Command().exitOverride()
  for (const add of [addBackup, addRestore, addExport, addImport])
    add(program, context, (given) => (code = given))
  // The commands convert deadlines with these two clocks.
  const { time } = near.world
  using clocks = new DisposableStack()
  clocks.use(vi.spyOn(Date, 'now').mockImplementation(() => wallMsAt(time.nowMs)))
  clocks.use(vi.spyOn(performance, 'now').mockImplementation(() => time.nowMs))
  await program.parseAsync([...args, '--rate', '0', '-o', 'json'], { from: 'user' })
  expect(code, `${args[0]}: ${out}${err}`).toBe(0)
  return JSON.parse(out) as Summary
}

/** Lets virtual time pass only while a call of the client is open. It would otherwise run ahead while a command waits for its file. */
function drivingTime(near: NearWorld, client: object): object {
  return new Proxy(client, {
    get: (_, name) => {
      const member: unknown = Reflect.get(client, name)
      if (typeof member !== 'function') return member
      return (...args: unknown[]): unknown => {
        const result: unknown = Reflect.apply(member, client, args)
        if (result instanceof Promise) return near.wait(result)
        const isIterator = name === Symbol.asyncIterator || Symbol.asyncIterator in Object(result)
        return isIterator ? drivingTime(near, result as object) : result
      }
    },
  })
}
