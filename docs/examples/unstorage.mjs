// Any framework that takes an unstorage driver (Nitro, Nuxt) can keep its items in Quorate.
import { connect } from 'quorate'
import { quorateDriver } from 'quorate/unstorage'
import { createStorage } from 'unstorage'

const cache = await connect(process.env.QUORATE_ENDPOINTS ?? '127.0.0.1:7400')
const storage = createStorage({ driver: quorateDriver(cache, { base: 'example-storage' }) })

await storage.setItem('users:ada', { name: 'Ada' })
await storage.setItem('users:bob', { name: 'Bob' }, { ttl: 60 })
await storage.setItem('theme', 'dark')
console.log(await storage.getItem('users:ada'))
console.log((await storage.getKeys('users')).toSorted())

await storage.clear()
console.log(await storage.getKeys())

await cache.close()

// Prints:
// { name: 'Ada' }
// [ 'users:ada', 'users:bob' ]
// []
