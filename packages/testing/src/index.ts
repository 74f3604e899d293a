export {
  createTestCache,
  type InterruptibleTestCache,
  type TestCache,
  type TestCacheOptions,
  type TestClient,
} from './test-cache.ts'
