export { createTestCache, type TestCache, type TestCacheOptions } from './test-cache.ts'
