// Tells who is signed in to a session, so that the save of a slow request does not give one user the results of another.
import { QuorateError } from '@quorate/client'

export const DEFAULT_IDENTITY: readonly string[] = ['user', 'userId', 'passport']

/**
 * The properties that name the user of an object, with the most stable first. Only the first that two objects share is compared, so a user
 * with an `id` may change their `email`. Passport keeps its user in `user`.
 */
const NAMING_PROPERTIES = [
  'id',
  '_id',
  'uid',
  'sub',
  'userId',
  'user_id',
  'user',
  'username',
  'login',
  'email',
  'name',
]

export class Identity {
  readonly #paths: readonly (readonly string[])[]

  /** @throws QuorateError `ARGUMENT_INVALID`, `not-done`. */
  constructor(fields: readonly string[]) {
    if (!Array.isArray(fields) || !fields.every((field) => typeof field === 'string' && field !== ''))
      throw new QuorateError(
        'ARGUMENT_INVALID',
        'not-done',
        "identity must be a list of a session's fields, such as ['user'] or ['account.number']",
      )
    this.#paths = fields.map((field: string) => field.split('.'))
  }

  /** Whether a user was signed in `before`, and is not `after`. A sign-out counts, because the next user may sign in to the same session. */
  isReplaced(before: object, after: object): boolean {
    const pairs = this.#pairsOf(before, after)
    const shared = pairs.filter(([one, other]) => !isNobody(one) && !isNobody(other))
    if (shared.length > 0) return shared.some(([one, other]) => !isSameUser(one, other))
    return pairs.some(([one]) => !isNobody(one))
  }

  /** Whether a user has signed in or out, as opposed to editing their profile. */
  isChanged(before: object, after: object): boolean {
    return this.#pairsOf(before, after).some(([one, other]) =>
      isNobody(one) || isNobody(other) ? isNobody(one) !== isNobody(other) : !isSameUser(one, other),
    )
  }

  #pairsOf(before: object, after: object): (readonly [unknown, unknown])[] {
    return this.#paths.map((path) => [valueAt(before, path), valueAt(after, path)])
  }
}

const isRecord = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null

const valueAt = (data: object, path: readonly string[]): unknown =>
  path.reduce<unknown>((value, name) => (isRecord(value) ? value[name] : undefined), data)

/** Passport signs a user out by leaving an object without `user`. */
const isNobody = (value: unknown): boolean =>
  isRecord(value) ? Object.values(value).every(isNobody) : value === undefined || value === null

/** Without a naming property, any difference may mean another user. Dropping a change is then safer than giving it to that user. */
function isSameUser(one: unknown, other: unknown): boolean {
  // One route may store an id as a number, and another as text.
  if (!isRecord(one) || !isRecord(other))
    return !isRecord(one) && !isRecord(other) && String(one) === String(other)
  const shared = Object.keys(one).filter((name) => !isNobody(one[name]) && !isNobody(other[name]))
  const naming = NAMING_PROPERTIES.find((name) => shared.includes(name))
  if (naming !== undefined) return isSameUser(one[naming], other[naming])
  return shared.length > 0 && shared.every((name) => isSameUser(one[name], other[name]))
}
