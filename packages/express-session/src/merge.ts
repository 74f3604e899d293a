// Combines the save of a request with the saves that have happened since it read the session.
import { QuorateError } from '@quorate/client'
import type session from 'express-session'
import type { Identity } from './identity.ts'

/** The JSON of a session. Unlike the session's object, it does not change when the request changes a nested field. */
export type SessionText = string

/** @throws QuorateError `VALUE_INVALID`, `not-done`. */
export function sessionTextOf(data: session.SessionData): SessionText {
  try {
    return JSON.stringify(data)
  } catch (cause) {
    throw new QuorateError('VALUE_INVALID', 'not-done', `cannot save the session: ${String(cause)}`, {
      cause,
    })
  }
}

/**
 * Returns `stored` with the top-level fields that differ between `read` and `saved`. A field that another request has deleted or set to
 * null stays so, even if this request has changed it: otherwise `session.user.lastSeen = now` would undo a sign-out. If the user has
 * signed out or been replaced meanwhile, the changes belong to the former user and are dropped, unless this request has itself signed somebody in or out.
 * The caller chooses the cookie.
 */
export function mergeSession(
  read: SessionText,
  saved: SessionText,
  stored: session.SessionData,
  identity: Identity,
): session.SessionData {
  const [loaded, own] = [JSON.parse(read) as object, JSON.parse(saved) as object]
  if (identity.isReplaced(loaded, stored) && !identity.isChanged(loaded, own)) return stored
  const [before, after] = [fieldsOf(loaded), fieldsOf(own)]
  const merged = new Map<string, unknown>(Object.entries(stored))
  for (const name of new Set([...before.keys(), ...after.keys()])) {
    const isChanged = JSON.stringify(before.get(name)) !== JSON.stringify(after.get(name))
    if (!isChanged) continue
    if (!after.has(name)) merged.delete(name)
    else if (isEmpty(before.get(name)) || !isEmpty(merged.get(name))) merged.set(name, after.get(name))
  }
  return { ...Object.fromEntries(merged), cookie: stored.cookie }
}

const fieldsOf = (data: object): Map<string, unknown> => new Map(Object.entries(data))

const isEmpty = (field: unknown): boolean => field === undefined || field === null
