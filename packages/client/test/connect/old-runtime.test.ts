import process from 'node:process'
import { expect, onTestFinished, test } from 'vitest'
import { connect } from '../../src/index.ts'
import { createFakeCluster } from '../support/fake-cluster.ts'

test.each([false, true])('connect rejects on a runtime that is too old (lazy: %s)', async (lazy) => {
  const { addresses, runtime, time } = await createFakeCluster({ nodes: 1 })
  process.versions['deno'] = '2.8.3'
  onTestFinished(() => void delete process.versions['deno'])
  await expect(time.until(connect(addresses, { runtime, lazy }))).rejects.toThrow(
    'Quorate needs Deno 2.9 or newer: this is 2.8.3',
  )
})
