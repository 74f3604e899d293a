// The state store's conformance suite. The LevelDB and in-memory implementations must behave the same.
import { describe } from 'vitest'
import { crashTests, interleavingTests } from './crashes.ts'
import { damageTests, gapTests, headDamageTests, refusalTests } from './damage.ts'
import { generationNumberTests, generationTests, ruleTests, orphanTests } from './generations.ts'
import { abandonTests, randomTests, scanTests, semanticTests, snapshotTests } from './semantics.ts'
import { longWalkTests, walkTests } from './walks.ts'
import type { CreateStateStoreWorld } from './world.ts'

const TEST_GROUPS = [
  semanticTests,
  scanTests,
  walkTests,
  longWalkTests,
  snapshotTests,
  randomTests,
  abandonTests,
  generationTests,
  orphanTests,
  generationNumberTests,
  ruleTests,
  crashTests,
  interleavingTests,
  damageTests,
  headDamageTests,
  gapTests,
  refusalTests,
]

/** Registers the suite with vitest. Each test gets a fresh environment from `create` and disposes of it afterwards. */
export function stateStoreConformance(name: string, create: CreateStateStoreWorld): void {
  describe(`state store: ${name}`, () => {
    for (const part of TEST_GROUPS) part(create)
  })
}
