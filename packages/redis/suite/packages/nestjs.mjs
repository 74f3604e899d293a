// A NestJS microservice answers the requests and hears the events of a client, over the Redis transport.
import assert from 'node:assert/strict'
import { EventEmitter, once } from 'node:events'
import { Controller, Module } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { ClientProxyFactory, EventPattern, MessagePattern, Transport } from '@nestjs/microservices'
import { firstValueFrom } from 'rxjs'
import { nodes, passed } from './sides.mjs'

const events = new EventEmitter()

class MathController {
  sum(numbers) {
    return numbers.reduce((sum, number) => sum + number, 0)
  }

  created(user) {
    events.emit('created', user)
  }
}

// JavaScript has no decorators, so they are called as TypeScript would call them.
const { prototype } = MathController
MessagePattern({ cmd: 'sum' })(prototype, 'sum', Object.getOwnPropertyDescriptor(prototype, 'sum'))
EventPattern('user_created')(prototype, 'created', Object.getOwnPropertyDescriptor(prototype, 'created'))
Controller()(MathController)
function AppModule() {}
Module({ controllers: [MathController] })(AppModule)

const transport = Transport.REDIS
const app = await NestFactory.createMicroservice(AppModule, {
  transport,
  options: nodes[0],
  logger: ['error'],
})
await app.listen()
const client = ClientProxyFactory.create({ transport, options: nodes[1] })

// The client subscribes to its reply channel with each request, and unsubscribes after the answer.
for (let last = 0; last < 100; last += 1)
  assert.equal(await firstValueFrom(client.send({ cmd: 'sum' }, [1, 2, last])), 3 + last)
console.log('requests')
const created = once(events, 'created')
client.emit('user_created', { name: 'Ada' })
assert.deepEqual(await created, [{ name: 'Ada' }])
console.log('events')
passed()
