// Parses command-line input: addresses, durations, numbers and values. Invalid input is rejected with a message that describes the expected
// format.
import { DELAY_MS_MAX, lowercaseUnit, messageOf, millisecondsOf, redactAddress } from '@quorate/runtime'
import { limits } from '@quorate/protocol'
import { isWildcard, parseOrigin, normalizeAddress } from '@quorate/transport'
import { InvalidArgumentError, Option } from 'commander'

const defaultPort = 7400

/** Parses `host:port` into the normalized form that nodes compare. IPv6 hosts must be in brackets. An empty host means all interfaces. */
export function parseAddressArgument(text: string): string {
  const address = tryReadAddress(text)
  if (address !== null && /^(?:\[[0-9a-f:.]+\]|[a-z0-9._-]+):\d+$/.test(address)) return address
  const isIpv6 = /^[\s[]*[0-9a-f]*:[0-9a-f:.]*:/i.test(text)
  throw new InvalidArgumentError(
    `"${redactAddress(text)}" is not host:port${isIpv6 ? '; put an IPv6 host in brackets, as in [::1]:7400' : ''}.`,
  )
}

/** Parses an address that other machines can connect to. */
export function parseAdvertiseAddress(text: string): string {
  const address = parseAddressArgument(text)
  if (isWildcard(address))
    throw new InvalidArgumentError(
      `"${text}" is a wildcard address. Use an address that other machines can connect to.`,
    )
  if (address.endsWith(':0'))
    throw new InvalidArgumentError(`"${text}" has port 0. Use a port that other machines can connect to.`)
  return address
}

/**
 * Parses `H:P,H:P` or `quorate://H:P,H:P`. The port defaults to 7400.
 *
 * For later checks, the first endpoint keeps a `quorates://` scheme, and an `@` if the URL had a token. The token itself is dropped.
 */
export function parseEndpoints(text: string): string[] {
  if (/^\s*(?:redis|valkey)s?:\/\//i.test(text))
    throw new InvalidArgumentError(
      `A Redis URL names the Redis port, which is for Redis clients. Use the node's --listen address, as in HOST:${defaultPort}.`,
    )
  const [, secure = '', rest = ''] = /^(?:quorate(s?):\/\/)?(.*?)\/?$/is.exec(text.trim()) ?? []
  const at = rest.lastIndexOf('@')
  const parts = rest.slice(at + 1).split(',')
  const endpoints = parts.map((part) => {
    if (/^\s*(?::|$)/.test(part)) throw new InvalidArgumentError(`"${redactAddress(part)}" is not host:port.`)
    return parseAddressArgument(/:\d+\s*$/.test(part) ? part : `${part.trimEnd()}:${defaultPort}`)
  })
  const prefix = `${secure === '' ? '' : 'quorates://'}${at === -1 ? '' : '@'}`
  return endpoints.map((endpoint, index) => (index === 0 ? prefix + endpoint : endpoint))
}

/** Parses addresses separated by commas, spaces or newlines. */
export function parseAddresses(text: string): string[] {
  return splitList(text).map(parseAddressArgument)
}

/** Parses a list of web origins in the format that browsers send: `https://host:port,...`. */
export function parseOrigins(text: string): string[] {
  return text.split(',').map((origin) => {
    try {
      return parseOrigin(origin.trim())
    } catch (error) {
      throw new InvalidArgumentError(messageOf(error))
    }
  })
}

/** Parses `n1=H:P,n2=H:P`, the names and peer addresses of the nodes that bootstrap a cluster. The order is preserved. */
export function parseBootstrap(text: string): { name: string; address: string }[] {
  const nodes = splitList(text.replaceAll(/\s*=\s*/g, '=')).map((part) => {
    const at = part.indexOf('=')
    if (at < 1) throw new InvalidArgumentError(`"${redactAddress(part)}" is not name=host:port.`)
    return { name: parseNodeName(part.slice(0, at)), address: parseAddressArgument(part.slice(at + 1)) }
  })
  if (new Set(nodes.map(({ name }) => name)).size < nodes.length)
    throw new InvalidArgumentError('Node names must be unique.')
  if (new Set(nodes.map(({ address }) => address)).size < nodes.length)
    throw new InvalidArgumentError('Node addresses must be unique.')
  return nodes
}

/** Parses a node's placement labels, such as `zone=a,host=h7`. Label names are lowercased, as in `node label`. */
export function parseNodeLabels(text: string): Readonly<Record<string, string>> {
  const labels = splitList(text.replaceAll(/\s*=\s*/g, '=')).map((part) => {
    const [, name, value] = /^([\w./-]*\w)=([^=]*)$/.exec(part) ?? []
    if (name === undefined || value === undefined)
      throw new InvalidArgumentError(`"${part}" is not a valid label. Use name=value, such as zone=a.`)
    return [name.toLowerCase(), value] as const
  })
  if (new Set(labels.map(([name]) => name)).size < labels.length)
    throw new InvalidArgumentError('Label names must be unique.')
  // An empty value sets nothing, so that a template such as `zone=$(ZONE)` also works where there are no zones.
  return Object.fromEntries(labels.filter(([, value]) => value !== ''))
}

function tryReadAddress(text: string): string | null {
  try {
    return normalizeAddress(text)
  } catch {
    return null
  }
}

function splitList(text: string): string[] {
  const words = text.split(/[\s,]+/).filter((word) => word !== '')
  if (words.length === 0) throw new InvalidArgumentError('The list must not be empty.')
  return words
}

/**
 * Returns a path unchanged. Rejects an empty path, and a leading typographic quote, which word processors insert and users never intend.
 */
export function parseDirectory(text: string): string {
  if (text.trim() === '') throw new InvalidArgumentError('The path must not be empty.')
  if (/^[\u2018-\u201F]/.test(text))
    throw new InvalidArgumentError(`${text} begins with a typographic quote. Use plain quotes or none.`)
  return text
}

/** Parses a node name. The character set is restricted because the name appears in file names and JSON. */
export function parseNodeName(text: string): string {
  if (!/^[A-Za-z0-9][A-Za-z0-9_.-]{0,63}$/.test(text))
    throw new InvalidArgumentError(
      'A node name must be 1 to 64 letters, digits or -_. and start with a letter or digit.',
    )
  return text
}

/** Returns NaN if the text is not a duration. Only 0 needs no unit. */
const typedMs = (text: string): number => (text === '0' ? 0 : millisecondsOf(lowercaseUnit(text)))

const EXPECTED_DURATION = 'Expected a duration such as 250ms, 60s, 5m, 12h or 7d'

/** Parses a duration into milliseconds, and accepts 0. For example, a maximum age of 0 requests the latest value. */
export function parseDurationOrZero(text: string): number {
  const ms = typedMs(text)
  if (ms === 0 || (ms >= 1 && ms <= Number.MAX_SAFE_INTEGER)) return ms
  throw new InvalidArgumentError(`${EXPECTED_DURATION}, or 0.`)
}

/** A restarting node is unreachable for a few seconds, and must not lose its replicas during that time. */
const REPLACE_AFTER_MS_MIN = 10_000

/** Parses how long a node may be unreachable before it is replaced. Accepts a duration, or 0 for never. */
export function parseReplaceAfter(text: string): number {
  const replaceAfterMs = parseDurationOrZero(text)
  if (replaceAfterMs > 0 && replaceAfterMs < REPLACE_AFTER_MS_MIN)
    throw new InvalidArgumentError(
      'Must be at least 10s, so that a restarting node is not replaced, or 0 to disable.',
    )
  return replaceAfterMs
}

/** Parses a timeout or an interval into milliseconds. A timer of Node would fire at once for more than `DELAY_MS_MAX`. */
export function parseDuration(text: string): number {
  const ms = typedMs(text)
  if (ms >= 1 && ms <= DELAY_MS_MAX) return ms
  throw new InvalidArgumentError(`${EXPECTED_DURATION} (at most 24 days).`)
}

/** Parses a time to live into whole milliseconds. */
export function parseTtl(text: string): number {
  const ms = typedMs(text)
  if (Number.isInteger(ms) && ms >= 1 && ms <= limits.ttlMs) return ms
  throw new InvalidArgumentError(`${EXPECTED_DURATION} (whole milliseconds, at most ten years).`)
}

/** Like `parseTtl`, but also accepts 0. */
export const parseTtlOrZero = (text: string): number => (typedMs(text) === 0 ? 0 : parseTtl(text))

/** In ascending order. */
const byteUnits: readonly (readonly [name: string, bytes: number])[] = [
  ['', 1],
  ['kB', 1e3],
  ['KiB', 2 ** 10],
  ['MB', 1e6],
  ['MiB', 2 ** 20],
  ['GB', 1e9],
  ['GiB', 2 ** 30],
  ['TB', 1e12],
  ['TiB', 2 ** 40],
]

/** Returns the bytes, or NaN if the text is not a size. The unit may have any letter case, and may omit its B. */
function typedBytes(text: string): number {
  const [, count, prefix = ''] = /^(\d+(?:\.\d+)?)\s*([a-z]*?)b?$/.exec(text.toLowerCase()) ?? []
  const [, unit = Number.NaN] = byteUnits.find(([name]) => name.slice(0, -1).toLowerCase() === prefix) ?? []
  const bytes = Number(count) * unit
  // A fraction of bytes most likely lacks its unit, and must not be rounded to 0, which means no limit.
  return unit === 1 || bytes < 1 ? bytes : Math.round(bytes)
}

/** Parses a size such as `256MiB` or `4GB` into bytes. A bare number is in bytes, and 0 means no limit. */
export function parseBytes(text: string): number {
  const bytes = typedBytes(text)
  if (!Number.isSafeInteger(bytes))
    throw new InvalidArgumentError('Expected a size such as 256MiB or 4GiB, or a number of bytes.')
  return bytes
}

/** Like `parseBytes`, but requires at least 1 MiB. */
export function parseMemory(text: string): number {
  const bytes = parseBytes(text)
  if (bytes < MEMORY_BYTES_MIN)
    throw new InvalidArgumentError('Expected a size of at least 1MiB, such as 256MiB or 4GiB.')
  return bytes
}

/** A smaller value most likely means that the user forgot the unit. */
const MEMORY_BYTES_MIN = 1_048_576

/** Parses `50MB`, `50mb/s` or `50MiB` into whole bytes per second. A bare number is in bytes, and 0 means no limit. */
export function parseRate(text: string): number {
  const bytes = typedBytes(text.trim().replace(/(?:\/s|ps)$/i, ''))
  if (!Number.isSafeInteger(bytes))
    throw new InvalidArgumentError('Expected a rate such as 50MB or 800kB, or 0 for no limit.')
  return bytes
}

/** Parses the number of replicas per shard. */
export function parseCopies(text: string): 1 | 3 | 5 {
  const copies = [1, 3, 5] as const
  const count = copies.find((one) => String(one) === text.trim())
  if (count !== undefined) return count
  throw new InvalidArgumentError('Expected 1, 3 or 5. An even number of copies adds no fault tolerance.')
}

/** Formats a size in the largest unit that divides it evenly. `parseBytes` accepts the result. */
export function formatBytes(bytes: number): string {
  const unit = byteUnits.findLast(([, size]) => bytes > 0 && bytes % size === 0)
  return unit === undefined ? String(bytes) : `${bytes / unit[1]}${unit[0]}`
}

/** Returns a case-insensitive parser for a fixed set of choices. */
export function parseChoice<Word extends string>(words: readonly Word[]): (text: string) => Word {
  return (text) => {
    const chosen = words.find((word) => word === text.toLowerCase())
    if (chosen === undefined) throw new InvalidArgumentError(`Allowed choices are ${words.join(', ')}.`)
    return chosen
  }
}

/** Creates an option that accepts a fixed set of choices. */
export function choiceOption(flags: string, description: string, words: readonly string[]): Option {
  return new Option(flags, description).choices([...words]).argParser(parseChoice(words))
}

/** Returns a parser for integers from `min` to `max`, inclusive. */
export function integerBetween(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text)
    if (!/^-?\d+$/.test(text) || !Number.isSafeInteger(value) || value < min || value > max)
      throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`)
    return value
  }
}

/**
 * Parses the value of `set KEY VALUE`. A safe integer in canonical form is stored as an integer, so that `incr` works on it. Anything else
 * is a string, including `007`, `+5`, `-0` and `1e3`, which would not round-trip as integers.
 */
export function parseValue(text: string): string | number {
  const integer = /^(?:0|-?[1-9]\d*)$/.test(text) ? Number(text) : Number.NaN
  return Number.isSafeInteger(integer) ? integer : text
}
