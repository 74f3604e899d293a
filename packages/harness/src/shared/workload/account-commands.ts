// The commands of the workload `whole-commands` on groups of accounts. Each keeps the sum of its group at 0, and no part of it does.
import type { SeededRandom } from '../seeded-random.ts'
import { type Argv, evalOf } from './program-calls.ts'

const ACCOUNTS = 4
const AMOUNT_MAX = 1_000_000
const TRANSFER = "redis.call('decrby', KEYS[1], ARGV[1]) return redis.call('incrby', KEYS[2], ARGV[1])"

export interface AccountGroup {
  readonly name: string
  /** The keys that `MGET` and `DEL` name. Invariant: they include all accounts, and the others never exist. */
  readonly keys: readonly string[]
  readonly accounts: readonly string[]
  /** If false, the group only gets transfers, so that half of one stays until the last audit. */
  readonly isOverwritten: boolean
}

export interface AccountGroups {
  readonly small: readonly AccountGroup[]
  /** Its accounts are spread evenly among its keys. */
  readonly wide: AccountGroup
}

export function accountGroups(
  prefix: string,
  { wideKeys, wideAccounts }: { readonly wideKeys: number; readonly wideAccounts: number },
): AccountGroups {
  const groupOf = (name: string, length: number, accounts: number, isOverwritten: boolean): AccountGroup => {
    const keyAt = (at: number): string => `${prefix}${name}:${at}`
    return {
      name: prefix + name,
      keys: Array.from({ length }, (_, at) => keyAt(at)),
      accounts: Array.from({ length: accounts }, (_, at) =>
        keyAt(Math.round((at * (length - 1)) / (accounts - 1))),
      ),
      isOverwritten,
    }
  }
  return {
    small: [groupOf('kept', ACCOUNTS, ACCOUNTS, false), groupOf('reset', ACCOUNTS, ACCOUNTS, true)],
    wide: groupOf('wide', wideKeys, wideAccounts, true),
  }
}

/** Returns a transfer by `MULTI` or by a script, an `MSET` of all accounts, or a `DEL` of all keys. */
export function drawChange(random: SeededRandom, { keys, accounts, isOverwritten }: AccountGroup): Argv[] {
  const amount = random.wholeBetween(1, AMOUNT_MAX)
  if (isOverwritten && random.chance(0.6)) {
    if (random.chance(0.4)) return [[random.pick(['DEL', 'UNLINK']), ...keys]]
    const balanceAt = (at: number): number => (at === 0 ? (1 - accounts.length) * amount : amount)
    return [['MSET', ...accounts.flatMap((key, at) => [key, balanceAt(at)])]]
  }
  const [from = '', to = ''] = random.shuffle(accounts)
  if (random.chance(0.3)) return [evalOf(TRANSFER, [from, to], [amount])]
  return [['MULTI'], ['DECRBY', from, amount], ['INCRBY', to, amount], ['EXEC']]
}

/** Returns commands whose last reply lists all balances. */
export function drawAudit(random: SeededRandom, { keys }: AccountGroup): Argv[] {
  if (keys.length > ACCOUNTS || random.chance(0.7)) return [['MGET', ...keys]]
  return [['MULTI'], ...keys.map((key) => ['GET', key]), ['EXEC']]
}
