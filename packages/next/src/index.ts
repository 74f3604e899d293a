export { type CacheHandlerOptions, createCacheHandler } from './create-cache-handler.ts'
export type * from './next-types.ts'
