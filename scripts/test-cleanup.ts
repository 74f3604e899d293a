// Unit test files share a process, so none may leave its environment variables or its fake clock to the next.
import { afterAll, vi } from 'vitest'

afterAll(() => {
  vi.unstubAllEnvs()
  vi.useRealTimers()
})
