// Prints the PATH for `npm start` and `npm test`, which work with nothing but npm and git. If this Node is too old, the PATH begins with
// a supported one, which the npm registry has as the package `node`. This file must load on Node 20.
import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { refusalOf } from '../packages/cli/bin/node-version.js'

const folders = [process.env.PATH]
const refusal = refusalOf(process.version)
if (refusal !== null) {
  console.error(`${refusal}; this run uses the Node of "npx node@26"`)
  const args = ['--yes', '--package=node@26', '--', 'node', '-p', 'process.execPath']
  const binary = execFileSync('npx', args, { cwd: tmpdir(), encoding: 'utf8', stdio: ['ignore', 'pipe', 2] })
  folders.unshift(path.dirname(binary.trim()))
}
console.log(folders.join(path.delimiter))
