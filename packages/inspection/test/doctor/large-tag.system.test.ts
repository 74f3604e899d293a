// One hash tag outgrows its shard's quota on a real node.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect } from '@quorate/client'
import { expect, onTestFinished, test } from 'vitest'
import { binPath } from '../../../cli/src/bin-path.ts'
import { sum } from '../../src/cluster/cache-totals.ts'
import { listNodes } from '../../src/cluster/cluster-status.ts'
import { freeDevPort, quorate, start, until } from '../../../cli/test/support/shell.ts'

const KEYS = 200
const VALUE = new Uint8Array(100_000)

/** Starts a node with four shards of 14 MiB. Returns a client, and a function that runs a command line against the node. */
async function startNode() {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-tag-'))
  const port = await freeDevPort(1)
  const flags = `--nodes 1 --shards 4 --max-bytes 56MiB --port ${port}`.split(' ')
  const dev = start([process.execPath, binPath, 'dev', ...flags, '--data', directory])
  onTestFinished(async () => {
    dev.child.kill('SIGTERM')
    await dev.exit
    rmSync(directory, { recursive: true, force: true })
  })
  await until(
    () => dev.out().includes('ready ') || undefined,
    () => dev.err(),
  )
  const cache = await connect(`127.0.0.1:${port}`, { timeout: 30_000 })
  onTestFinished(() => cache.close())
  const typed = (line: string) => quorate(...line.split(' '), '--endpoints', `127.0.0.1:${port}`)
  return { cache, typed }
}

test("doctor's command ends the refusals of entries with evict: false under one hash tag", async () => {
  const { cache, typed } = await startNode()
  const pin = (at: number, timeout?: number) => cache.set(`{app}:${at}`, VALUE, { evict: false, timeout })
  for (let at = 0; at < 14; at += 1) await pin(at)
  await expect(pin(14, 1_000)).rejects.toThrow("a tenth of their shard's share of the size limit")
  const { out } = await typed('doctor')
  expect(out).toContain('use 1.3 MiB of their 1.4 MiB in shard')
  await typed(`${/rebalance set --max-bytes \S+/.exec(out)?.[0]} --yes --wait`)
  await pin(14)
  expect((await typed('doctor')).out).not.toContain('evict: false')
}, 120_000)

test("doctor's command ends the evictions of a large hash tag, and a lower weight evicts as forecast", async () => {
  const { cache, typed } = await startNode()
  const fill = async (): Promise<void> => {
    for (let at = 0; at < KEYS; at += 1) await cache.set(`{app}:${at}`, VALUE)
  }
  const keysWithinQuotas = () =>
    until(
      async () => {
        const shards = listNodes(await cache.status()).flatMap((node) => node.shards)
        return shards.every(({ bytes, bytesMax }) => bytes <= bytesMax)
          ? sum(shards.map(({ keys }) => keys))
          : undefined
      },
      () => 'a shard stays above its quota',
    )

  await fill()
  expect(await keysWithinQuotas()).toBeLessThan(KEYS)
  const { out } = await typed('doctor')
  expect(out).toContain('the hash tag {app}')
  const [cure, shard] = /shard weight (\d+) \S+/.exec(out) ?? []
  expect((await typed(`${cure} --yes --wait`)).err).toContain('nothing will be evicted')
  await fill()
  expect(await keysWithinQuotas()).toBe(KEYS)
  expect((await typed('doctor')).out).not.toContain('evicts')

  const { forecast } = JSON.parse((await typed(`shard weight ${shard} 1 --yes --wait -o json`)).out)
  const evictedBytes = (KEYS - (await keysWithinQuotas())) * VALUE.length
  // The shard ends between 31/32 of its quota, which the forecast assumes, and the whole quota.
  expect(evictedBytes / forecast.bytes).toBeGreaterThan(0.9)
  expect(evictedBytes / forecast.bytes).toBeLessThan(1.05)
}, 120_000)
