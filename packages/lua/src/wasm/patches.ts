// Changes two functions of the module, which are known by their position in its code section.

const PRECALL_INDEX = 209
const MEMCMP_INDEX = 464

/** `memcmp` passes long inputs to this import, number 8, which only `io` uses otherwise. */
export const MEMCMP_IMPORT = '__syscall_ioctl'

export function patchFunction(index: number, body: Uint8Array): Uint8Array {
  if (index === PRECALL_INDEX) return reserveParameters(body)
  return index === MEMCMP_INDEX ? delegateLongComparisons(body) : body
}

/**
 * Corrects a bug of Lua 5.1 (CVE-2014-5461): a call of a function with many parameters and `...` can write past the stack, and so
 * damage the scripts that share the instance. `luaD_precall` reserves `maxstacksize` slots, but needs `numparams` more.
 */
function reserveParameters(body: Uint8Array): Uint8Array {
  const loadFrameSize = [0x22, 11, 0x2d, 0, 75] // local.tee $prototype; i32.load8_u maxstacksize
  const addParameters = [0x20, 11, 0x2d, 0, 73, 0x6a] // local.get $prototype; i32.load8_u numparams; i32.add
  return insertAfter(body, loadFrameSize, addParameters)
}

/**
 * Makes `memcmp` pass long inputs to the host. Lua compares each new string with all strings of the same hash, so a few dozen long values
 * would otherwise use up a script's budget.
 */
function delegateLongComparisons(body: Uint8Array): Uint8Array {
  const locals = [1, 2, 0x7f]
  const ifLong = [0x20, 2, 0x41, 0x80, 8, 0x4b, 0x04, 0x40] // local.get $length; i32.const 1024; i32.gt_u; if
  const delegate = [0x20, 0, 0x20, 1, 0x20, 2, 0x10, 8, 0x0f, 0x0b] // local.get of each parameter; call 8; return; end
  return insertAfter(body, locals, [...ifLong, ...delegate])
}

function insertAfter(body: Uint8Array, expected: readonly number[], added: readonly number[]): Uint8Array {
  const start = Buffer.from(body).indexOf(Buffer.from(expected))
  if (start < 0) throw new Error("a function of Lua's module is not as expected")
  const end = start + expected.length
  return Buffer.concat([body.subarray(0, end), Buffer.from(added), body.subarray(end)])
}
