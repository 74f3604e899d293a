// Unit test files share a process, so none may leave its environment variables or its fake clock to the next.
import { flushCompileCache } from 'node:module'
import { afterAll, vi } from 'vitest'

afterAll(() => {
  vi.unstubAllEnvs()
  vi.useRealTimers()
  // Other processes and threads need not wait for this process to end before they find its modules in the cache.
  flushCompileCache()
})
