// The process of the run `watch` that has most of the watchers.
import { takeOrders } from './process/ordered-process.ts'
import { Audience, type AudienceOrder } from './runs/watch/audience.ts'

const audience = new Audience()
takeOrders((order: AudienceOrder) => audience.execute(order))
