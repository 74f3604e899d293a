// Distinguishes HTTP requests from inline commands. A web page can make a visitor's browser send an HTTP request to any port, with
// attacker-controlled lines after the first. If those lines were executed as commands, they could change data.

/** Matches a request line such as `GET / HTTP/1.1`. The method may be any word, even a command name: `SET /key HTTP/1.1`. */
const REQUEST_LINE = /[ \t]HTTP\/\d(?:\.\d)?[ \t]*$/i
/** Matches a header such as `Host: 127.0.0.1:7450`. No command name ends with a colon. */
const HEADER = /^[\w-]+:(?:[ \t]|$)/

/**
 * Returns whether an inline command appears to be a line of an HTTP request. A real command that contains such text can still be sent as an
 * array, as all libraries do.
 */
export const isHttpRequest = (line: string): boolean => REQUEST_LINE.test(line) || HEADER.test(line)

/**
 * Returns whether this first byte indicates a binary protocol. A browser's TLS handshake starts with 22, and its request to a WebRTC relay
 * starts with 0. Both can also carry lines that a web page controls.
 */
export const isBinaryStart = (byte: number): boolean => byte < 0x20 && !(byte >= 0x09 && byte <= 0x0d)

const TEXT = 'This port uses the Redis protocol, not HTTP.\n'
/** The response shown to a user who opens the port in a browser. Other web pages cannot read it. */
export const HTTP_RESPONSE: string = [
  'HTTP/1.1 400 Bad Request',
  'Connection: close',
  'Content-Type: text/plain',
  `Content-Length: ${TEXT.length}`,
  '',
  TEXT,
].join('\r\n')
