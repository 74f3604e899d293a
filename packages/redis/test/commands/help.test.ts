// HELP of the commands that have subcommands.
import { describe, expect, it } from 'vitest'
import type { Context } from '../../src/context.ts'
import { subcommands } from '../../src/protocol/subcommands.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const clientOf = (isCluster: boolean) =>
  modelClient(new ModelStore(), { server: { isCluster, masters: ['main'] } as unknown as Context['server'] })

/** Leaves out the heading, the arguments and the indented descriptions. */
const namesIn = (help: unknown): string[] =>
  (help as string[]).slice(1).flatMap((line) => /^[A-Z-]+/.exec(line)?.[0].toLowerCase() ?? [])

describe.each(Object.entries(subcommands))('%s', (command, arities) => {
  const { send, multi } = clientOf(command === 'cluster')

  it('HELP lists the subcommands that COMMAND reports, also in MULTI', async () => {
    const help = await send(command, 'Help')
    expect(namesIn(help).toSorted()).toEqual(Object.keys(arities).toSorted())
    expect(await multi([command, 'help'])).toEqual([help])
  })

  it('HELP takes no arguments', async () => {
    expect(await send(command, 'help', 'x')).toBe(
      `-ERR wrong number of arguments for '${command}|help' command`,
    )
  })
})

it.each(['object', 'memory'])('a script can call %s HELP', async (command) => {
  const { send } = clientOf(false)
  expect(await send('eval', `return redis.call('${command}', 'help')`, '0')).toEqual(
    await send(command, 'help'),
  )
})

it('SENTINEL HELP needs no name of a master', async () => {
  expect(namesIn(await clientOf(false).send('sentinel', 'help'))).toContain('get-master-addr-by-name')
})
