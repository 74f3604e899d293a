// A cluster of `quorate dev`, on free ports.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { freePorts, start } from './quorate.mjs'

/** Starts up to four nodes, and names them in QUORATE_ENDPOINTS. Returns a function that stops them. */
export async function startDev(...flags) {
  const data = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
  // Above the client ports are those of Redis clients (50), Redis cluster clients (75), peers (100), operators (200), and the page (299).
  const distances = [0, 50, 75, 100, 200].flatMap((above) => [0, 1, 2, 3].map((node) => above + node))
  const [port] = await freePorts(...distances, 299)
  const dev = start(['dev', '--port', `${port}`, '--data', data, ...flags])
  while (!dev.out.includes('\n') && dev.ended === null) await sleep(20)
  const [, endpoints] = /^ready quorate:\/\/(?<endpoints>\S+)$/m.exec(dev.out) ?? assert.fail(dev.err)
  process.env.QUORATE_ENDPOINTS = endpoints
  return async () => {
    dev.child.kill('SIGTERM')
    assert.equal(await dev.exit, 0, dev.err)
    rmSync(data, { recursive: true })
  }
}
