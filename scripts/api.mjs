// `npm run api` writes the reference of the public types to api/index.html, and fails if a public member has no comment.
import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { entries } from './entries.mjs'
import { root } from './steps.mjs'

/** TypeDoc needs the compiler API of TypeScript 5 or 6, which the workspace's TypeScript 7 lacks. So it gets a compiler of its own. */
const TOOLS = { typedoc: '0.28.20', typescript: '5.9.3' }

const tools = path.join(root, 'node_modules', '.quorate-api')
const out = path.join(root, 'api')
const { name, version } = JSON.parse(readFileSync(path.join(root, 'package.json'), 'utf8'))

const { Application, ReflectionKind, TSConfigReader } = await loadTypeDoc()
const app = await Application.bootstrap(
  {
    name: `${name} ${version}`,
    entryPoints: Object.values(entries).map((folder) => `${root}/packages/${folder}/src/index.ts`),
    tsconfig: writeTsconfig(),
    // The workspace's own compiler has checked the types.
    skipErrorChecking: true,
    readme: 'none',
    disableSources: true,
    // Hides what classes inherit from Node and express-session.
    excludeExternals: true,
    excludeInternal: true,
    sort: ['source-order'],
    validation: { notExported: false, invalidLink: true },
    logLevel: 'Warn',
  },
  [new TSConfigReader()],
)
const project = await app.convert()
if (project === undefined) process.exit(1)
for (const [entry, folder] of Object.entries(entries))
  project.getChildByName([`${folder}/src`]).name = entry === 'index' ? name : `${name}/${entry}`
app.validate(project)
for (const member of project.children.flatMap(uncommentedIn))
  app.logger.warn(`${member.getFriendlyFullName()} has no comment`)
await app.generateDocs(project, out)
console.log(path.join(out, 'index.html'))
if (app.logger.hasErrors() || app.logger.hasWarnings()) {
  console.error('The reference is incomplete: see above. Every public member needs a comment.')
  process.exitCode = 1
}

/**
 * Returns the exports, members and overloads without a comment. TypeDoc's own check would also ask for each field of an inline type, such
 * as `{ address: string }`, which the comment of its member describes.
 */
function uncommentedIn({ children = [] }) {
  const own = children
    .filter((child) => !child.kindOf(ReflectionKind.Constructor) && !child.hasComment())
    .flatMap((child) => child.signatures ?? [child.getSignature ?? child])
    .filter((declaration) => !declaration.hasComment())
  return [...own, ...children.flatMap(uncommentedIn)]
}

/** Installs the tools on first use, so that the set-up of a checkout does not wait for them. */
function loadTypeDoc() {
  const [manifest, stamp] = [path.join(tools, 'package.json'), path.join(tools, 'installed')]
  const wanted = JSON.stringify({ private: true, dependencies: TOOLS })
  if (!existsSync(stamp) || readFileSync(stamp, 'utf8') !== wanted) {
    console.error(`installing TypeDoc ${TOOLS.typedoc}`)
    mkdirSync(tools, { recursive: true })
    writeFileSync(manifest, wanted)
    const install = ['install', '--prefix', tools, '--ignore-scripts', '--no-audit', '--no-fund']
    if (spawnSync('npm', install, { stdio: ['ignore', 2, 2] }).status !== 0) {
      console.error('TypeDoc could not be installed. The first run needs the npm registry.')
      process.exit(1)
    }
    writeFileSync(stamp, wanted)
  }
  return import(pathToFileURL(createRequire(manifest).resolve('typedoc')).href)
}

function writeTsconfig() {
  const file = path.join(tools, 'tsconfig.json')
  const config = {
    extends: path.join(root, 'tsconfig.base.json'),
    compilerOptions: { composite: false, typeRoots: [path.join(root, 'node_modules/@types')] },
    files: Object.values(entries).map((folder) => path.join(root, 'packages', folder, 'src/index.ts')),
  }
  writeFileSync(file, JSON.stringify(config))
  return file
}
