// Recordings rest on this: from an image, the same inputs lead to the same effects and the same state.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { type Effects, type Input, type Raft, raftFromImage } from '../src/index.ts'
import { heal } from './support/chaos.ts'
import { numRuns, run, scenarios } from './support/scenario.ts'

interface Watched {
  readonly raft: Raft
  readonly image: ReturnType<Raft['image']>
  readonly steps: { readonly input: Input; readonly effects: Effects }[]
}

function watch(raft: Raft): Watched {
  const watched: Watched = { raft, image: raft.image(), steps: [] }
  const step = raft.step.bind(raft)
  raft.step = (input) => {
    const effects = step(input)
    watched.steps.push(structuredClone({ input, effects }))
    return effects
  }
  return watched
}

describe('the image of a replica', () => {
  test('replaying later inputs on a replica restored from its image gives the same effects and the same state', async () => {
    let replayed = 0
    const roles = new Set<string>()
    await fc.assert(
      fc.property(scenarios, (given) => {
        const world = run(given)
        const watched = [...world.hosts.values()].flatMap(({ raft }) => (raft === null ? [] : [watch(raft)]))
        heal(world)
        for (const { raft, image, steps } of watched) {
          const replay = raftFromImage(structuredClone(image))
          expect(replay.image()).toEqual(image)
          for (const { input, effects } of steps) assert.deepEqual(replay.step(input), effects)
          expect(replay.image()).toEqual(raft.image())
          replayed += steps.length
          roles.add(image.role.name)
        }
      }),
      { numRuns: Math.ceil(numRuns / 4) },
    )
    expect(replayed).toBeGreaterThan(numRuns)
    expect(roles).toContain('leader')
    expect(roles).toContain('follower')
  })

  test('later steps of a replica do not change an image that was taken earlier', async () => {
    await fc.assert(
      fc.property(scenarios, (given) => {
        const world = run(given)
        const images = [...world.hosts.values()].flatMap(({ raft }) => (raft === null ? [] : [raft.image()]))
        const before = structuredClone(images)
        heal(world)
        expect(images).toEqual(before)
      }),
      { numRuns: Math.ceil(numRuns / 8) },
    )
  })
})
