// Reads the records of etcd, Consul and Workers KV, whose `key` and `value` do not mean what they mean in Quorate's own lines
// (docs/operations/files.md, "Other stores").
import { UsageError } from '../exit-code.ts'
import { AmbiguousEntryError, quoted } from './entry.ts'
import { decodeBase64 } from './value-encoding.ts'

type Members = Readonly<Record<string, unknown>>

/** The members that `consul kv export` writes, the last two only in the Enterprise edition. */
const CONSUL_MEMBERS = new Set(['key', 'flags', 'value', 'namespace', 'partition'])
const CONSUL_FILTER = '{key, value, base64: true}'
/** A record without a lease may have none, 0 or "0", and jq counts the last two as true. */
const HAS_LEASE = '(.lease // 0 | tonumber) != 0'

/**
 * Refuses a file that is one JSON document, and names the command that turns it into lines. `start` is the start of its text.
 * @throws UsageError
 */
export function refuseJsonDocument(start: string): void {
  if (/^\{\s*"header":\s*\{\s*"cluster_id"/.test(start))
    throw new UsageError(
      'the file is a response of etcd, not JSON lines',
      `jq -c '.kvs[]' FILE | quorate import -`,
    )
  if (!/^\[\s*[{\]]/.test(start)) return
  const hint = /"flags":\s*\d+,\s*"value"/.test(start)
    ? `if "consul kv export" wrote it: jq -c '.[] | ${CONSUL_FILTER}' FILE | quorate import -`
    : `jq -c '.[]' FILE | quorate import -`
  throw new UsageError('the file is a JSON array, not JSON lines', hint)
}

/**
 * Returns the record with the members of Quorate's own lines. Any other record is returned as it is.
 * @throws AmbiguousEntryError
 */
export function translateRecord(members: Members): Members {
  if (isOfEtcd(members)) {
    // etcd omits an empty value.
    const { key, value = '' } = members
    return { key: { base64: checkedBase64(key, 'etcd') }, value: checkedBase64(value, 'etcd'), base64: true }
  }
  if ('ModifyIndex' in members && 'LockIndex' in members) {
    // Consul's HTTP API returns null for an empty value.
    const { Key: key, Value: value, Flags: flags } = members
    return { key, value: checkedBase64(value ?? '', 'Consul'), base64: true, ...(flags !== 0 && { flags }) }
  }
  if (typeof members['expiration_ttl'] === 'number' || typeof members['expiration'] === 'number') {
    // In Workers KV, `expiration_ttl` takes precedence.
    const { expiration: expiresAt, expiration_ttl: ttlSeconds = null, ...rest } = members
    return { ...(ttlSeconds === null ? { expiresAt } : { ttlSeconds }), ...rest }
  }
  return members
}

/** Programs that print etcd's messages with Protocol Buffers' JSON mapping write its names in camel case. */
const isOfEtcd = (members: Members): boolean =>
  ('mod_revision' in members && 'create_revision' in members) ||
  ('modRevision' in members && 'createRevision' in members)

/** If a script has decoded the records already, its other lines may be valid base64 by chance, so none of them can be trusted. */
function checkedBase64(member: unknown, store: string): string {
  if (typeof member === 'string' && decodeBase64(member) !== null) return member
  throw new AmbiguousEntryError(
    `the line is a record of ${store}, but ${typeof member === 'string' ? quoted(member) : 'its key or value'} is not base64`,
    'if the records are decoded already, keep only their key and value',
  )
}

/**
 * A record of etcd names its lease, but not the time that the lease has left.
 * @throws AmbiguousEntryError
 */
export function refuseLease(members: Members): void {
  if (isOfEtcd(members) && Number(members['lease'] ?? 0) !== 0)
    throw new AmbiguousEntryError(
      'the key has a lease of etcd, but the file does not say when the lease ends',
      `--ttl applies to every line, so import the keys in two parts: ` +
        `jq -c 'select(${HAS_LEASE})' FILE | quorate import - --ttl DURATION; ` +
        `jq -c 'select(${HAS_LEASE} | not)' FILE | quorate import -`,
    )
}

/**
 * Recognizes the lines of `consul kv export`, whose values are base64. An import does not decode them by itself, because a dump of
 * Memcached has the same three members, and its values may be valid base64 too, as hex digests are.
 */
export class ConsulExportDetector {
  #hasBase64 = false
  #hasOtherValue = false

  add(members: Members): void {
    const { flags, value } = members
    if (typeof flags !== 'number' || this.#hasOtherValue || value === '') return
    if (!Object.keys(members).every((name) => CONSUL_MEMBERS.has(name))) return
    if (typeof value === 'string' && decodeBase64(value) !== null) this.#hasBase64 = true
    else this.#hasOtherValue = true
  }

  /** @throws UsageError if every line with `flags` had a value in base64. */
  end(): void {
    if (this.#hasBase64 && !this.#hasOtherValue)
      throw new UsageError(
        'the file looks like the output of "consul kv export": its lines have "flags", and their values may be base64',
        `jq -c '${CONSUL_FILTER}' FILE | quorate import -; write false there to keep the values as they are`,
      )
  }
}
