import path from 'node:path'

const handler = path.resolve(import.meta.dirname, 'cache-handler.mjs')

export default {
  cacheComponents: true,
  partialPrefetching: true,
  cacheHandler: handler,
  cacheHandlers: { default: handler, remote: handler },
  cacheMaxMemorySize: 0,
}
