// Parses and checks the options of CLIENT TRACKING. The errors are those of Redis.
import { CommandError, integerOf, keywordOf, syntaxError } from '@quorate/redis-commands'
import { limits } from '@quorate/protocol'

export interface TrackingOptions {
  readonly mode: 'default' | 'optin' | 'optout' | 'bcast'
  readonly noLoop: boolean
  /** The id of the connection that gets the invalidations, or 0 for the tracking connection itself. */
  readonly redirect: number
  /** With one character per byte. Invariant: none begins with another, and there is at least one exactly in the mode `bcast`. */
  readonly prefixes: readonly string[]
}

/** The limits on the prefixes of one connection. Prefixes cannot be evicted, as keys can. */
const PREFIXES_MAX = 256
const PREFIX_BYTES_MAX = 4 * limits.keyBytes

function refuse(text: string): never {
  throw new CommandError(`ERR ${text}`)
}

/**
 * Returns null for OFF. `before` are the connection's present options, whose mode and prefixes stay.
 * @throws CommandError
 */
export function parseTracking(
  args: readonly Buffer[],
  before: TrackingOptions | null,
): TrackingOptions | null {
  const flags = new Set<string>()
  const prefixes: string[] = []
  let redirect: number | null = null
  for (let at = 1; at < args.length; at += 1) {
    const [option, value] = [keywordOf(args[at]), args[at + 1]]
    if (['BCAST', 'OPTIN', 'OPTOUT', 'NOLOOP'].includes(option)) {
      flags.add(option)
      continue
    }
    if (value === undefined || (option !== 'PREFIX' && option !== 'REDIRECT')) return syntaxError()
    at += 1
    if (option === 'PREFIX') prefixes.push(value.toString('latin1'))
    else if (redirect === null) redirect = integerOf(value)
    else refuse('A client can only redirect to a single other client')
  }
  if (redirect === 0) noSuchClient()
  const wanted = keywordOf(args[0])
  if (wanted !== 'ON') return wanted === 'OFF' ? null : syntaxError()
  if (prefixes.length > 0 && !flags.has('BCAST')) refuse('PREFIX option requires BCAST mode to be enabled')
  const mode = modeOf(flags, before)
  return {
    mode,
    noLoop: flags.has('NOLOOP'),
    redirect: redirect ?? 0,
    prefixes: mode === 'bcast' ? allPrefixes(prefixes, before?.prefixes ?? []) : [],
  }
}

export const noSuchClient = (): never => refuse('The client ID you want redirect to does not exist')

function modeOf(flags: ReadonlySet<string>, before: TrackingOptions | null): TrackingOptions['mode'] {
  const [isBroadcast, isOptIn, isOptOut] = [flags.has('BCAST'), flags.has('OPTIN'), flags.has('OPTOUT')]
  const howToSwitch =
    'before disabling tracking for this client, and then re-enabling it with a different mode.'
  if (before !== null && isBroadcast !== (before.mode === 'bcast'))
    refuse(`You can't switch BCAST mode on/off ${howToSwitch}`)
  if (isBroadcast)
    return isOptIn || isOptOut ? refuse('OPTIN and OPTOUT are not compatible with BCAST') : 'bcast'
  if (isOptIn && isOptOut) refuse("You can't specify both OPTIN mode and OPTOUT mode")
  if ((isOptIn && before?.mode === 'optout') || (isOptOut && before?.mode === 'optin'))
    refuse(`You can't switch OPTIN/OPTOUT mode ${howToSwitch}`)
  return isOptIn ? 'optin' : isOptOut ? 'optout' : 'default'
}

function allPrefixes(added: readonly string[], existing: readonly string[]): string[] {
  // The empty prefix covers all others.
  if (added.length === 0) return ['']
  const all = [...existing, ...added]
  if (all.length > PREFIXES_MAX || all.reduce((sum, { length }) => sum + length, 0) > PREFIX_BYTES_MAX)
    refuse(`a connection can track at most ${PREFIXES_MAX} prefixes, with ${PREFIX_BYTES_MAX} bytes in all`)
  for (const [at, prefix] of added.entries()) {
    checkOverlap(prefix, existing, 'an existing')
    checkOverlap(prefix, added.slice(at + 1), 'another provided')
  }
  return all
}

function checkOverlap(prefix: string, others: readonly string[], kind: string): void {
  const other = others.find((one) => one.startsWith(prefix) || prefix.startsWith(one))
  if (other !== undefined)
    refuse(
      `Prefix '${prefix}' overlaps with ${kind} prefix '${other}'. Prefixes for a single client must not overlap.`,
    )
}
