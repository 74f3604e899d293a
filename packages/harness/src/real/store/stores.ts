// The stores that can be selected by name.
import { etcd } from './etcd.ts'
import { quorateStale, quorateUnsynced } from './quorate-controls.ts'
import { quorateRedis } from './quorate-redis.ts'
import { quorateStore } from './quorate.ts'
import { redis } from './redis.ts'
import type { Store } from '../../shared/store/store.ts'

export const stores: readonly Store[] = [
  quorateStore(),
  quorateRedis,
  etcd,
  redis,
  quorateUnsynced,
  quorateStale,
]
