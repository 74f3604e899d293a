// `GET /hot`: reports the busiest and the largest keys, sampled while the request is pending.
//
// Up to sixteen requests with the same `prefix` share a running count, so `seconds` in an answer can differ from the request. A Redis
// collection is one entry, with the size of all its pages. Keys that are not UTF-8 appear as `0x` and hex digits.
import { displayKey, escapeJson } from '@quorate/inspection'
import type { HotReport } from '@quorate/node'
import { messageOf } from '@quorate/runtime'
import { json, type ReportRequest, type Report, type ReportDeps, unauthorizedReply } from './reports.ts'

const secondsDefault = 10
export const secondsMax = 60
/** The maximum number of concurrent requests. Each one holds a connection, and some connections must remain for probes and scrapers. */
export const waitingMax = 16

export class HotReports {
  #waiting = 0

  /** @json hot, GET /hot */
  async answer({ query, token }: ReportRequest, { name, node }: ReportDeps): Promise<Report> {
    if (!node.admits(token, 'read'))
      return { status: 403, body: 'a token with the read right for all keys is required\n' }
    const text = query.get('seconds') ?? String(secondsDefault)
    const seconds = /^\d{1,2}$/.test(text) ? Number(text) : 0
    if (seconds < 1 || seconds > secondsMax)
      return { status: 400, body: `seconds must be an integer from 1 to ${secondsMax}\n` }
    const prefix = query.get('prefix') ?? ''
    if (this.#waiting >= waitingMax)
      return {
        status: 503,
        body: `${waitingMax} hot-key requests are already in progress; try again later\n`,
      }
    this.#waiting += 1
    try {
      const report = readable(await node.hotKeys(seconds * 1000, prefix))
      // The token may have been revoked during the count.
      if (!node.admits(token, 'read')) return unauthorizedReply
      return json(
        escapeJson(
          JSON.stringify({
            node: name,
            /** The prefix that was asked for, or empty. */
            prefix,
            ...report,
          }),
        ),
      )
    } catch (error) {
      return { status: 503, body: `${messageOf(error)}\n` }
    } finally {
      this.#waiting -= 1
    }
  }
}

const withKey = <T extends { readonly key: Uint8Array }>(one: T) => ({ ...one, key: displayKey(one.key) })
const withPrefix = <T extends { readonly prefix: Uint8Array }>(one: T) => ({
  ...one,
  prefix: displayKey(one.prefix),
})

/** `T` with all byte arrays replaced by strings. */
type Readable<T> = T extends Uint8Array ? string : { [Field in keyof T]: Readable<T[Field]> }

/** Converts the report's keys to strings in the same way as the CLI commands. */
function readable(report: HotReport): Readable<HotReport> {
  const { busiestKeys, busiestPrefixes, accesses, largestKeys, largestPrefixes } = report
  return {
    ...report,
    busiestKeys: busiestKeys.map(withKey),
    busiestPrefixes: busiestPrefixes.map(withPrefix),
    accesses: accesses.map(withPrefix),
    largestKeys: largestKeys.map(withKey),
    largestPrefixes: largestPrefixes.map(withPrefix),
  }
}
