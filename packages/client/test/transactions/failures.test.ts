// How a transaction ends if a node refuses it, does not answer, or the caller gives up, and what that means for the calls beside it.
import { expect, test } from 'vitest'
import type { Transaction } from '../../src/index.ts'
import type { ReceivedRequest, ScriptedResponse } from '../support/fake-cluster.ts'
import { createScripted, ending, refused } from '../support/scripted.ts'

const opsOf = (received: ReceivedRequest): string[] =>
  received.type === 'write' && received.section.kind === 'commands'
    ? received.section.commands.map(({ op }) => op)
    : []

async function increment(tx: Transaction): Promise<void> {
  tx.set('a', ((await tx.get<number>('a')) ?? 0) + 1)
}

const never = new Promise<never>(() => undefined)

const stages = [
  ['its function', 'not-done'],
  ['a read', 'not-done'],
  ['its turn', 'not-done'],
  ['the commit', 'unknown'],
] as const

test.each(
  stages.flatMap((stage) => ['ABORTED', 'CLOSED', 'TIMEOUT'].map((code) => [code, ...stage] as const)),
)(
  '%s while a transaction waits for %s is %s, and the function does not run again',
  async (code, stage, outcome) => {
    const { cluster, cache } = await createScripted({ timeout: '1m' })
    const { time } = cluster
    const isSilent = (received: ReceivedRequest): boolean =>
      stage === 'a read' ? received.type === 'read' : opsOf(received).length > 0
    cluster.script = (received) => (isSilent(received) ? 'silent' : 'serve')
    // This update has the turn until its write is answered.
    const ahead = stage === 'its turn' ? ending(cache.update('a', () => 5, { timeout: '10s' })) : null
    const controller = new AbortController()
    let runs = 0
    const call = ending(
      cache.transaction(
        async (tx) => {
          runs += 1
          await increment(tx)
          if (stage === 'its function') await never
        },
        { signal: controller.signal, timeout: 500 },
      ),
    )
    await time.run(100)
    if (code === 'ABORTED') controller.abort()
    if (code === 'CLOSED') await time.until(cache.close({ timeout: 1 }))
    expect([await time.until(call), runs]).toEqual([{ code, outcome }, 1])
    const commits = cluster.received.filter(({ request }) => opsOf(request).includes('transact'))
    expect(commits.length > 0).toBe(outcome === 'unknown')
    if (ahead !== null) await time.until(ahead)
    if (code === 'CLOSED') return

    // No ticket is left, for which the next transaction would wait.
    cluster.script = () => 'serve'
    runs = 0
    await time.until(cache.transaction((tx) => ((runs += 1), increment(tx))))
    expect(runs).toBe(1)
  },
)

test.each(['apply', 'applyAndCut', 'cut'] as const)(
  'a commit that is sent again after "%s" applies once, without another run',
  async (response) => {
    const { cluster, cache, say } = await createScripted()
    say(response, 'cut')
    let runs = 0
    const end = await cluster.time.until(ending(cache.transaction((tx) => ((runs += 1), increment(tx)))))
    cluster.script = () => 'serve'
    expect([runs, await cluster.time.until(cache.get('a'))]).toEqual([1, 1])
    expect(end).not.toMatchObject({ outcome: 'not-done' })
  },
)

test('close with a timeout lets a running transaction commit', async () => {
  const { cluster, cache } = await createScripted()
  const call = ending(cache.transaction(increment))
  await cluster.time.until(cache.close({ timeout: '1s' }))
  expect(await call).toEqual({ ok: undefined })
})

test.each([
  ['serve', { ok: undefined }],
  ['silent', { code: expect.stringMatching(/OVERLOADED|TIMEOUT/), outcome: 'not-done' }],
] as const)('no read is called too large because its shared answer was (then: %s)', async (then, end) => {
  const { cluster, cache } = await createScripted()
  cluster.script = (received, { address }): ScriptedResponse =>
    received.type === 'read' && received.keys.length > 1
      ? { ...refused('OVERLOADED', address), reason: 'read_too_large' }
      : then
  const calls = ['a', 'b'].flatMap((key) => [cache.get(key), cache.transaction((tx) => tx.get(key))])
  expect(await cluster.time.until(Promise.all(calls.map(ending)))).toEqual(calls.map(() => end))
})

test('on full disks, a deletion succeeds beside a commit', async () => {
  const { cluster, cache } = await createScripted()
  cluster.script = (received) => (opsOf(received).some((op) => op !== 'del') ? refused('DISK_FULL') : 'serve')
  const calls = [cache.transact([{ op: 'set', key: 'a', value: 1 }]), cache.del('warm up')]
  expect(await cluster.time.until(Promise.all(calls.map(ending)))).toEqual([
    { code: 'DISK_FULL', outcome: 'not-done' },
    { ok: true },
  ])
})
