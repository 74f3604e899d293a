// The NestJS throttler with its Redis storage.
import { ThrottlerStorageRedisService } from '@nest-lab/throttler-storage-redis'
import { Controller, Get, Module } from '@nestjs/common'
import { APP_GUARD, NestFactory } from '@nestjs/core'
import { ThrottlerGuard, ThrottlerModule } from '@nestjs/throttler'
import { checkLimiter, MAX, redis, requestsTo, visitorOf, WINDOW_MS } from './limiters.mjs'

class HelloController {
  hello() {
    return 'hello'
  }
}

// JavaScript has no decorators, so they are called as TypeScript would call them.
const { prototype } = HelloController
Get()(prototype, 'hello', Object.getOwnPropertyDescriptor(prototype, 'hello'))
Controller()(HelloController)
const throttler = ThrottlerModule.forRoot({
  throttlers: [{ limit: MAX, ttl: WINDOW_MS }],
  storage: new ThrottlerStorageRedisService(redis),
  getTracker: visitorOf,
})
function AppModule() {}
Module({
  imports: [throttler],
  controllers: [HelloController],
  providers: [{ provide: APP_GUARD, useClass: ThrottlerGuard }],
})(AppModule)

const app = await NestFactory.create(AppModule, { logger: ['error'] })
await checkLimiter(requestsTo(await app.listen(0, '127.0.0.1')))
