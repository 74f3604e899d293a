// Installs the dependencies, and builds the package in `dist` if its sources have changed. Only the `quorate` command, its dashboard and
// the tests of the package need that build. Everything else runs from the sources.
import path from 'node:path'
// oxlint-disable-next-line import/no-unassigned-import -- It is a script of its own too.
import './install.mjs'
import { isPackageOld } from './package-age.mjs'
import { stampCommit } from './stamp.mjs'
import { root } from './steps.mjs'

if (isPackageOld()) await import('./package.mjs')
else stampCommit(root, path.join(root, 'dist'))
