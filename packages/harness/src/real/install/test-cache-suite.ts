// Writes a test file that uses `quorate/testing`, for any test runner.

/** `header` must define `test`, `assert` and `createTestCache`. `fakeTimers` is the statement that enables the runner's fake timers. */
export function testCacheSuite(header: string, fakeTimers: string): string {
  return `${header}
    test('entries expire and locks stay held under fake timers', async () => {
      ${fakeTimers}
      const cache = await createTestCache({ nearCacheBytes: 1_000_000 })
      const lock = await cache.lock('job')
      await cache.set('key', { name: 'Ada' }, { ttl: '7d' })
      await cache.advanceTime('6d')
      assert.equal((await cache.get('key')).name, 'Ada')
      await cache.advanceTime('1d')
      assert.equal(await cache.get('key'), undefined)
      assert.equal(lock.signal.aborted, false)
      await cache.close()
    })`
}
