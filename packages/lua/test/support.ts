import { createHash } from 'node:crypto'
import { expect } from 'vitest'
import { LuaEngine, type ScriptCall, type ScriptResult, WorkBudget } from '../src/index.ts'

const shared = new LuaEngine()

/** By default, each command replies with its own arguments. */
export function callOf(script: string, changes: Partial<ScriptCall> = {}): ScriptCall {
  const source = Buffer.from(script, 'latin1')
  const sha = createHash('sha1').update(source).digest('hex')
  return { sha, source, keys: [], args: [], budget: new WorkBudget(), call: (argv) => argv, ...changes }
}

export function finish(run: Generator<void, ScriptResult>): ScriptResult & { yields: number } {
  for (let yields = 0; ; yields++) {
    const step = run.next()
    if (step.done === true) return { ...step.value, yields }
  }
}

export function resultOf(
  script: string,
  changes: Partial<ScriptCall> = {},
): ScriptResult & { yields: number } {
  return finish(shared.run(callOf(script, changes)))
}

/** Returns the reply with strings in place of buffers. */
export function replyOf(script: string, changes: Partial<ScriptCall> = {}): unknown {
  return readable(resultOf(script, changes).reply)
}

function readable(reply: unknown): unknown {
  if (Buffer.isBuffer(reply)) return reply.toString('latin1')
  return Array.isArray(reply) ? reply.map(readable) : reply
}

export const errorWith = (text: string): unknown => ({ error: expect.stringContaining(text) })
