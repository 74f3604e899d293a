// Keeps compiled code between the starts of the command. `NODE_DISABLE_COMPILE_CACHE=1` turns that off.
//
// Node's default folder has a predictable name, and Node does not check its owner. Another user could then supply the code of a command
// that holds tokens and keys.
'use strict'
const fs = require('node:fs')
const os = require('node:os')
const path = require('node:path')

/** Returns a folder in `parent` that only this user can write, or null if there can be none. */
exports.privateFolderIn = (parent) => {
  // Windows has no user ids with which to check the folder.
  const uid = process.getuid?.()
  if (uid === undefined) return null
  const folder = path.join(parent, `quorate-compile-cache-${uid}`)
  try {
    if (!fs.existsSync(folder)) fs.mkdirSync(folder, { mode: 0o700 })
    const stats = fs.lstatSync(folder)
    return stats.isDirectory() && stats.uid === uid && (stats.mode & 0o077) === 0 ? folder : null
  } catch {
    // The command also runs on a read-only file system.
    return null
  }
}

exports.enableCompileCache = () => {
  const { enableCompileCache } = require('node:module')
  // Deno has no such cache.
  if (enableCompileCache === undefined || process.env.NODE_DISABLE_COMPILE_CACHE) return
  const folder = exports.privateFolderIn(os.tmpdir())
  if (folder !== null) enableCompileCache(folder)
}
