// Tells a request of a browser from a command that a person types. A web page may make its visitor's browser send an HTTP request to any
// port, with lines of the page's choice behind the first one. Read as commands, these lines would change the data.

/** `GET / HTTP/1.1`. The method may be any word, also that of a command: `SET /key HTTP/1.1`. */
const REQUEST_LINE = /[ \t]HTTP\/\d(?:\.\d)?[ \t]*$/i
/** `Host: 127.0.0.1:7450`: no command has a name with a colon at its end. */
const HEADER = /^[\w-]+:(?:[ \t]|$)/

/** Returns whether a typed line is of an HTTP request. A command with such a text in it can be sent as an array, as all libraries do. */
export const isHttpRequest = (line: string): boolean => REQUEST_LINE.test(line) || HEADER.test(line)

/**
 * Returns whether a request that begins with this byte is no text. A browser that is told to use TLS begins with 22, and one that is told
 * to use a relay for calls with 0. Lines that a web page has chosen may follow there, too.
 */
export const isBinaryStart = (byte: number): boolean => byte < 0x20 && !(byte >= 0x09 && byte <= 0x0d)

const TEXT = 'This port uses the Redis protocol, not HTTP.\n'
/** The page that a person sees who opens the port in a browser. Other pages cannot read it. */
export const HTTP_RESPONSE: string = [
  'HTTP/1.1 400 Bad Request',
  'Connection: close',
  'Content-Type: text/plain',
  `Content-Length: ${TEXT.length}`,
  '',
  TEXT,
].join('\r\n')
