// types.system.test.ts compiles this program, and nothing runs it.
import type { EventEmitter } from 'node:events'
import type { KeyvStoreAdapter } from 'keyv'
import { expectTypeOf } from 'vitest'
import type { QuorateKeyv } from '../../../../dist/keyv.js'

expectTypeOf<QuorateKeyv>().toExtend<KeyvStoreAdapter>()
expectTypeOf<QuorateKeyv>().toExtend<EventEmitter>()
