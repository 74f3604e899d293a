// Validates the Redis port's replies as a stream, without buffering them.
import assert from 'node:assert/strict'

/** The error codes that a healthy node may return. */
const ERROR =
  /^(?:ERR|BUSYGROUP|CROSSSLOT|EXECABORT|INVALIDOBJ|NOGROUP|NOPROTO|NOSCRIPT|NOTBUSY|OOM|WRONGPASS|WRONGTYPE) /
const INTEGER = /^-?\d{1,19}$/
const HTTP_RESPONSE = 'HTTP/1.1 400 '

export class ReplyChecker {
  /** The number of top-level replies so far, and whether any of them was or contained an error. */
  replies = 0
  hasError = false
  /** The current line, which is still incomplete. */
  #line = ''
  /** The number of bytes left to skip in the current bulk string. */
  #skipped = 0
  /** The number of nested values still expected in the current reply. */
  #missing = 0

  /** Throws on invalid RESP or on an undocumented error reply. */
  push(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#skipped > 0) {
        const length = Math.min(this.#skipped, chunk.length - at)
        this.#skipped -= length
        at += length
        continue
      }
      const end = chunk.indexOf('\n', at) + 1
      this.#line += chunk.toString('latin1', at, end === 0 ? chunk.length : end)
      if (end === 0) return
      assert.ok(this.#line.endsWith('\r\n'), 'a reply line does not end with CRLF')
      this.#take(this.#line.slice(0, -2))
      this.#line = ''
      at = end
    }
  }

  end(): void {
    if (this.#skipped === Infinity) return
    assert.ok(this.#line === '' && this.#skipped === 0 && this.#missing === 0, 'the last reply is truncated')
  }

  #take(line: string): void {
    const [type, rest] = [line.charAt(0), line.slice(1)]
    if (this.#missing === 0) this.replies += 1
    else this.#missing -= 1
    if (line.startsWith(HTTP_RESPONSE)) {
      this.hasError = true
      this.#skipped = Infinity
    } else if (type === '-') {
      this.hasError = true
      if (!ERROR.test(rest)) assert.fail(`an undocumented error: ${rest.slice(0, 200)}`)
    } else if (/[:$*>%]/.test(type)) {
      if (!INTEGER.test(rest)) assert.fail(`not an integer: ${line.slice(0, 200)}`)
      const count = Number(rest)
      if (type === '$' && count >= 0) this.#skipped = count + 2
      else if (type !== ':' && count > 0) this.#missing += type === '%' ? 2 * count : count
    } else if (!/[+_#,]/.test(type)) assert.fail(`not a reply: ${line.slice(0, 200)}`)
  }
}
