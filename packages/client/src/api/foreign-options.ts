// Warns of options that belong to other cache libraries. They are not errors, because programs that pass them must keep working.

/** Maps the options of node-redis, Upstash, Deno KV, Workers KV, node-cache, lru-cache, cachified and Bentocache to those here. */
const counterparts = new Map(
  Object.entries({
    ifAbsent: ['nx', 'NX'],
    ifPresent: ['xx', 'XX'],
    ttl: 'ex EX px PX exat EXAT pxat PXAT expiration expirationTtl expireIn stdTTL maxAge TTL'.split(' '),
    staleWhileRevalidate: ['swr', 'grace'],
    timeout: ['hardTimeout', 'lockTimeout'],
    whenAway: ['suppressL2Errors'],
  }).flatMap(([own, names]) => names.map((name) => [name, own] as const)),
)

/** The options of Bentocache that change what a call does, and have no counterpart. */
const unsupported = new Set(['forceFresh', 'graceBackoff', 'onFactoryError', 'skipL2Write'])

const timeOptions = new Set(['ttl', 'staleWhileRevalidate', 'timeout'])

/** The mistakes that this process has reported: at most the names above, three operations, and the types that are not objects. */
const reported = new Set<string>()

/** Warns once per process of each mistake in the options of a write. Correct options cause no allocation. */
export function warnOfForeignOptions(options: unknown): void {
  if (typeof options !== 'object') {
    warnOnce(
      typeof options,
      `Quorate ignores a ${typeof options} in place of the options: pass an object, such as { ttl: '10m' }`,
    )
    return
  }
  const given = options as Readonly<Record<string, unknown>>
  for (const name in given) {
    if (unsupported.has(name) && given[name] !== undefined)
      warnOnce(name, `Quorate ignores the option "${name}", and has none like it`)
    const own = counterparts.get(name)
    // An object with both names is meant for several libraries, or for reads too.
    if (own === undefined || given[name] === undefined || given[own] !== undefined) continue
    const unit = timeOptions.has(own) ? ", in ms or as in '10m'" : ''
    warnOnce(name, `Quorate ignores the option "${name}": use "${own}"${unit}`)
  }
}

/** Warns if tags are passed to a write that cannot store them, because invalidating those tags would never affect the entry. */
export function warnOfIgnoredTags(options: object, operation: 'incr' | 'update' | 'transact'): void {
  if ((options as { readonly tags?: unknown }).tags === undefined) return
  warnOnce(operation, `Quorate ignores the option "tags" in ${operation}: use set, setMany or getOrSet`)
}

function warnOnce(mistake: string, message: string): void {
  if (reported.has(mistake)) return
  reported.add(mistake)
  process.emitWarning(message, { code: 'QUORATE_OPTION_IGNORED' })
}
