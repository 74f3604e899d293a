// All kinds of data that the product writes.
import type { Row } from '../row.ts'
import { adapters } from './adapters.ts'
import { clientCollections } from './collections.ts'
import { entries } from './entries.ts'
import { largeValues } from './large-values.ts'
import { locks } from './locks.ts'
import { longKeys } from './long-keys.ts'
import { nextJs } from './next.ts'
import { recipes } from './recipes.ts'
import { redis } from './redis.ts'
import { tagged } from './tags.ts'
import { transaction } from './transactions.ts'

export const rows: readonly Row[] = [
  ...entries,
  tagged,
  transaction,
  clientCollections,
  ...locks,
  ...adapters,
  ...nextJs,
  ...recipes,
  ...redis,
  ...largeValues,
  ...longKeys,
]
