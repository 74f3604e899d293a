// Loaded into a node with `--require`, this counts the bytes that JavaScript's copying functions move on the main thread, by caller. It
// sees neither loops nor native code. At each SIGWINCH, it writes the counts to `copies.json` and begins again.
const { renameSync, writeFileSync } = require('node:fs')

/** Shorter copies are those of keys, headers and status documents. */
const COUNTED_BYTES_MIN = 8_192

let counts = {}
/** True inside a counted function, which may call another. */
let isCounting = false

function count(name, call, bytesOf) {
  if (isCounting) return call()
  isCounting = true
  try {
    const result = call()
    const bytes = bytesOf(result)
    if (bytes >= COUNTED_BYTES_MIN) {
      const callers = new Error().stack.split('\n').slice(3, 6)
      const place = [name, ...callers.map((line) => line.replace(/^ *at | \(.*/g, ''))].join(' < ')
      counts[place] = (counts[place] ?? 0) + bytes
    }
    return result
  } finally {
    isCounting = false
  }
}

function watch(owner, name, bytesOf) {
  owner[name] = new Proxy(owner[name], {
    apply: (original, self, args) =>
      count(
        name,
        () => Reflect.apply(original, self, args),
        (result) => bytesOf(result, args, self),
      ),
    construct: (original, args, target) =>
      count(
        name,
        () => Reflect.construct(original, args, target),
        (result) => bytesOf(result, args),
      ),
  })
}

const returned = (bytes) => bytes
const lengthOf = (result) => result?.byteLength ?? result?.length ?? 0
/** A length or an ArrayBuffer as the argument copies nothing. */
const ifCopied = (result, [source]) => (source?.length === undefined ? 0 : result.length)

const TypedArray = Object.getPrototypeOf(Uint8Array)
watch(TypedArray, 'from', lengthOf)
watch(TypedArray.prototype, 'set', (_, [source]) => lengthOf(source))
watch(TypedArray.prototype, 'slice', lengthOf)
watch(TypedArray.prototype, 'copyWithin', (self, [, start, end]) => self.subarray(start, end).byteLength)
watch(ArrayBuffer.prototype, 'slice', lengthOf)
watch(Buffer, 'from', ifCopied)
for (const name of ['concat', 'copyBytesFrom']) watch(Buffer, name, lengthOf)
for (const name of ['copy', 'write', 'latin1Write', 'utf8Write']) watch(Buffer.prototype, name, returned)
for (const name of ['toString', 'latin1Slice', 'utf8Slice']) watch(Buffer.prototype, name, lengthOf)
watch(TextDecoder.prototype, 'decode', lengthOf)
watch(TextEncoder.prototype, 'encode', lengthOf)
watch(globalThis, 'structuredClone', lengthOf)
watch(globalThis, 'Uint8Array', ifCopied)
// Fast paths compare an array's constructor with the global.
Reflect.set(Uint8Array.prototype, 'constructor', Uint8Array)

process.on('SIGWINCH', () => {
  writeFileSync('copies.tmp', JSON.stringify(counts))
  renameSync('copies.tmp', 'copies.json')
  counts = {}
})
