// Commands with `visibleOnly` need level 17. Below it they run as in the previous release, whose replicas must be able to apply them.
import {
  type ClientReply,
  encodeSection,
  encodeTaggedValue,
  LEVEL,
  levelOfPayload,
  META_GROUP,
  PLACEHOLDER_BYTES,
  PLACEHOLDER_MARK,
  validateSection,
  VISIBILITY_LEVEL,
} from '@quorate/protocol'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ClusterLevel } from '../../../src/control/members/cluster-level.ts'
import { Shard } from '../../../src/shard/shard.ts'
import { TestCluster } from '../../support/cluster.ts'
import { formatOf } from '../../support/directory-format.ts'
import type { TestClient } from '../../support/test-client.ts'

vi.setConfig({ testTimeout: 60_000 })

const OLD = VISIBILITY_LEVEL - 1
const key = Buffer.from('key')
const one = { type: 'integer', integer: 1 } as const
const count = { op: 'incr', key, by: 1, visibleOnly: true, notAfter: Infinity } as const

async function formed(initialLevel: number): Promise<{ cluster: TestCluster; client: TestClient }> {
  const cluster = new TestCluster({ settings: { initialLevel } })
  const client = await cluster.client((await cluster.formed()).name)
  await cluster.until('all nodes have the format', () =>
    cluster.machines.every((node) => Number(formatOf(node)) >= 12),
  )
  await cluster.run(500)
  await cluster.wait(client.open())
  return { cluster, client }
}

const outcomesOf = (reply: ClientReply): string[] =>
  reply.type === 'answers'
    ? reply.answers.map((answer) => (answer.type === 'applied' ? answer.result.type : answer.code))
    : []

it('a counter sees a placeholder until the upgrade is finalized, and is never refused', async () => {
  const { cluster, client } = await formed(OLD)
  const increment = async () =>
    outcomesOf(await cluster.wait(client.commands((sequence) => [{ ...count, sequence }])))
  await cluster.wait(client.set('key', Buffer.concat([PLACEHOLDER_MARK], PLACEHOLDER_BYTES)))
  expect(await increment()).toEqual(['notANumber'])
  await cluster.converged()
  expect(cluster.machines.map(formatOf)).toEqual(['12', '12', '12'])
  await cluster.wait(
    (await cluster.served(META_GROUP)).node.operate({ do: 'change', change: { level: VISIBILITY_LEVEL } }),
  )
  await cluster.until('the format has risen', () => cluster.machines.every((node) => formatOf(node) === '13'))
  await cluster.run(100)
  expect(await increment()).toEqual(['counted'])
})

it('the command behind an undecided one is refused', async () => {
  const { cluster, client } = await formed(VISIBILITY_LEVEL)
  await cluster.wait(
    client.set('key', encodeTaggedValue({ origin: 'ab'.repeat(8), moment: 1, tags: ['t'], value: one })),
  )
  const reply = client.commands((sequence) => [
    { ...count, sequence },
    {
      op: 'del',
      key,
      condition: { type: 'always' },
      notAfter: Infinity,
      sequence: sequence + 1,
      predecessor: sequence,
    },
  ])
  expect(outcomesOf(await cluster.wait(reply))).toEqual(['undecided', 'OUT_OF_ORDER'])
})

it('a follower that has not heard of the level raises its format before it logs such a command', () => {
  const commands = [{ ...count, sequence: 1, notAfter: 1 }]
  const payload = encodeSection({
    kind: 'commands',
    group: 1,
    session: { group: 1, version: 1 },
    ackedUpTo: 0,
    commands,
  })
  const storage = { identity: { format: 12 } }
  const level = new ClusterLevel({ settings: { supportedLevel: LEVEL, levelMin: OLD }, storage } as never)
  expect([level.checksFrames, levelOfPayload(payload, OLD)]).toEqual([true, VISIBILITY_LEVEL])
})

it('a leader refuses a write that needs a level which the cluster lacks', async () => {
  const { cluster, client } = await formed(VISIBILITY_LEVEL)
  const write: Shard['write'] = Reflect.get(Shard.prototype, 'write')
  // Every command of this release can run at the lower level, so the header stands for a command that cannot.
  const spy = vi.spyOn(Shard.prototype, 'write').mockImplementation(function (
    this: Shard,
    bytes,
    _,
    ...rest
  ) {
    write.call(this, bytes, { ...validateSection(bytes, { origin: 'client' }), level: LEVEL + 1 }, ...rest)
  })
  onTestFinished(() => spy.mockRestore())
  expect(await cluster.wait(client.set('key', 'value'))).toMatchObject({
    type: 'refused',
    code: 'MIXED_VERSIONS',
  })
})
