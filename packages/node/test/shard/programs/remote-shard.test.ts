import { largeProgramLimits } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { packRows } from '../../../src/shard/programs/large/packed-rows.ts'
import { RemoteShard } from '../../../src/shard/programs/large/remote-shard.ts'
import { bytes } from '../../support/program-world.ts'

it("a listing omits the keys that expire between the leader's log clock and the run", () => {
  const deadlines = { expired: 900, expiring: 1_100, permanent: 0 }
  const keys = Object.entries(deadlines).map(([name, at]) => ({ name, kind: 'string', isExpiring: at > 0 }))
  const rowOf = (name: string) => ({
    value: { type: 'bytes', bytes: bytes('v') },
    version: 1,
    expiresAt: deadlines[name],
    pinned: false,
  })
  const shard = new RemoteShard({ now: 1_000, limits: largeProgramLimits, mayUseAllKeys: true })
  shard.listKeys(bytes(''))
  const queries = shard.confirmGuesses([])
  for (let step = queries.next(); !step.done;)
    step = queries.next(
      step.value.type === 'keys'
        ? { type: 'keys', keys, after: null }
        : { type: 'rows', packed: packRows(step.value.names.map((name) => rowOf(name))) },
    )
  expect(shard.listKeys(bytes('')).map(({ key }) => String(Buffer.from(key)))).toEqual([
    'expiring',
    'permanent',
  ])
})
