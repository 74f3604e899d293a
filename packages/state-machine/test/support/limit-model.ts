// The model of `limit` for a small `max`, where it is exact: one expiry for each unit of cost.
import { type Command, decodeLimitValue, encodeLimitValue, type Result, type Value } from '@quorate/protocol'

export function modelLimit(
  { max, windowMs, cost }: Extract<Command, { op: 'limit' }>,
  before: Value | undefined,
  clock: number,
  put: (value: Value, deadline: number) => unknown,
): Result {
  if (before?.type === 'integer') return { type: 'wrongType' }
  const stored = before === undefined ? [] : decodeLimitValue(before.bytes)
  if (stored === null) return { type: 'wrongType' }
  const units = stored.flatMap(([until, length]) =>
    until > clock ? Array.from({ length }, () => until) : [],
  )
  const allowed = cost === 0 || units.length + cost <= max
  if (allowed && cost > 0) {
    units.push(...Array.from({ length: cost }, () => clock + windowMs))
    units.sort((one, other) => one - other)
    const buckets = [...new Set(units)].map(
      (until) => [until, units.filter((unit) => unit === until).length] as const,
    )
    put({ type: 'bytes', bytes: new Uint8Array(encodeLimitValue(buckets)) }, Math.max(...units))
  }
  const remaining = Math.max(0, max - units.length)
  const wanted = allowed ? remaining + 1 : cost
  const freedAt = units.find((time) => units.filter((unit) => unit > time).length + wanted <= max)
  return {
    type: 'limited',
    allowed,
    remaining,
    resetMs: (freedAt ?? clock + (allowed ? 0 : windowMs)) - clock,
  }
}
