export type { CommitFailure } from './commit-failures.ts'
export {
  createTestCache,
  type InterruptibleTestCache,
  type TestCache,
  type TestCacheOptions,
  type TestClient,
} from './test-cache.ts'
