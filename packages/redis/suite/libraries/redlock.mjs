// redlock 5, with one resource and with two.
import assert from 'node:assert/strict'
import process from 'node:process'
import { Redis } from 'ioredis'
import Redlock from 'redlock'

for (const resources of [['lock:a'], ['lock:a', 'lock:b']]) {
  const redlock = new Redlock([new Redis(`redis://127.0.0.1:${process.argv[2]}`)], {
    retryCount: 0,
  })
  const lock = await redlock.acquire(resources, 30_000)
  await assert.rejects(redlock.acquire(resources.slice(-1), 30_000), { name: 'ExecutionError' })
  await (await lock.extend(30_000)).release()
  assert.equal(await redlock.using(resources, 30_000, () => 'done'), 'done')
  await redlock.quit()
  console.log(`${resources.length} locked`)
}
