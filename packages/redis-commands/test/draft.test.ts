// Compares the savepoints of a draft with a model that copies all entries at each savepoint.
import { WorkBudget } from '@quorate/lua'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { Draft } from '../src/draft.ts'
import { bytes, MemoryHost } from './memory-host.ts'

it('a rollback restores each key to its state at the savepoint, however savepoints nest', async () => {
  const step = fc.constantFrom('save', 'save', 'release', 'rollBack', '{a}1', '{a}2')
  const property = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    const draft = new Draft(new MemoryHost(), new WorkBudget())
    let model = new Map<string, number>()
    const saved: (typeof model)[] = []
    for (const [integer, name] of steps.entries()) {
      if (name === 'save') {
        draft.save()
        saved.push(new Map(model))
      } else if (name === 'release' || name === 'rollBack') {
        const before = saved.pop()
        if (before === undefined) continue
        draft[name]()
        if (name === 'rollBack') model = before
      } else {
        draft.put(bytes(name), { value: { type: 'integer', integer }, expiresAt: 0, pinned: false })
        model.set(name, integer)
      }
      expect(draft.effects()).toMatchObject(
        [...model].map(([key, value]) => ({ key: bytes(key), value: { integer: value } })),
      )
    }
  })
  await fc.assert(property, { numRuns: 200 })
})
