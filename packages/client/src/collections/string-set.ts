// The calls on a set, as Redis commands.
import { SetReply } from '@quorate/protocol'
import type { StringSet } from '../api/collections.ts'
import { itemsOf, nameWord } from './arguments.ts'
import type { CollectionRunner, CollectionTarget } from './collection-call.ts'
import { CollectionHandle } from './collection-handle.ts'
import { isPositive, nameIn, unexpected } from './replies.ts'

export class StringSetHandle extends CollectionHandle<string> implements StringSet {
  constructor(target: CollectionTarget, runner: CollectionRunner) {
    super('stringSet', target, runner)
  }

  withRunner(runner: CollectionRunner): StringSetHandle {
    return new StringSetHandle(CollectionHandle.targetOf(this), runner)
  }

  add(member: string, options?: unknown): Promise<boolean> {
    return this.runner.run('stringSet.add', options, () =>
      this.call('addition', this.command('sadd', [nameWord(member, 'member')]), isPositive),
    )
  }

  addMany(members: Iterable<string>, options?: unknown): Promise<number> {
    return this.runner.run('stringSet.addMany', options, () =>
      this.additions(
        'sadd',
        itemsOf(members, "addMany(['a', 'b'])").map((member) => nameWord(member, 'member')),
      ),
    )
  }

  del(member: string, options?: unknown): Promise<boolean> {
    return this.runner.run('stringSet.del', options, () =>
      this.call('removal', this.command('srem', [nameWord(member, 'member')]), isPositive),
    )
  }

  has(member: string, options?: unknown): Promise<boolean> {
    return this.runner.run('stringSet.has', options, () =>
      this.call('read', this.command('sismember', [nameWord(member, 'member')]), isPositive),
    )
  }

  getAll(options?: unknown): Promise<Set<string>> {
    return this.runner.run('stringSet.getAll', options, () =>
      this.call(
        'read',
        this.command('smembers'),
        (reply) => new Set((reply instanceof SetReply ? reply.members : unexpected()).map(nameIn)),
      ),
    )
  }

  async *[Symbol.asyncIterator](): AsyncIterator<string> {
    for await (const page of this.scan('sscan', (found) => found.map(nameIn))) yield* page
  }
}
