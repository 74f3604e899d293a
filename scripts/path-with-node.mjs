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
  // The package fetches its binary in an install script, which npm 12 blocks by default.
  const npx = ['--yes', '--allow-scripts=node', '--package=node@26', '--']
  const args = [...npx, 'node', '-p', 'JSON.stringify([process.version, process.execPath])']
  const output = execFileSync('npx', args, { cwd: tmpdir(), encoding: 'utf8', stdio: ['ignore', 'pipe', 2] })
  const [version, binary] = JSON.parse(output.trimEnd().split('\n').at(-1))
  // Without that binary, npx runs the Node that is on the PATH.
  if (refusalOf(version) !== null) {
    console.error(
      `"npx node@26" ran ${version}, because npm did not run the install script of the package "node". Install Node 26, or ` +
        'turn off "ignore-scripts" and remove the package with "npm cache npx ls" and "npm cache npx rm KEY".',
    )
    process.exit(2)
  }
  folders.unshift(path.dirname(binary))
}
console.log(folders.join(path.delimiter))
