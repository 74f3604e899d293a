export {
  createTestCache,
  type InterruptibleTestCache,
  type TestCache,
  type TestCacheOptions,
} from './test-cache.ts'
