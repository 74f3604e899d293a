// `npm run api` writes the API reference to docs/reference. With `--check` it changes nothing, and fails if the pages are outdated.
// Both fail if a public member has no comment.
//
// The pages are committed, so that users read them in the repository and in the package, and a review shows each change of the public
// types. They are not built when packing, because TypeDoc needs an older compiler than the workspace has, and an installation from git
// would have to download both.
import { spawnSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import process from 'node:process'
import { pathToFileURL } from 'node:url'
import { entries } from './entries.mjs'
import { defineRouter, defineTheme } from './reference/layout.mjs'
import { otherPages, pageOf, pages } from './reference/pages.mjs'
import { root } from './steps.mjs'

/** TypeDoc needs the compiler API of TypeScript 5 or 6, which the workspace's TypeScript 7 lacks. So it gets a compiler of its own. */
const TOOLS = { typedoc: '0.28.20', 'typedoc-plugin-markdown': '4.14.2', typescript: '6.0.3' }

const tools = path.join(root, 'node_modules', '.quorate-api')
const [fresh, reference] = [path.join(tools, 'pages'), path.join(root, 'docs', 'reference')]
const entryPoints = Object.values(entries).map((folder) => `${root}/packages/${folder}/src/index.ts`)

const [typedoc, markdown] = await loadTools()
const { Application, Converter, DeclarationReflection, ReflectionKind, TSConfigReader, TypeScript } = typedoc
const app = await Application.bootstrapWithPlugins(
  {
    name: 'quorate',
    entryPoints,
    tsconfig: writeTsconfig(),
    // The workspace's own compiler has checked the types.
    skipErrorChecking: true,
    readme: 'none',
    disableGit: true,
    sourceLinkTemplate: '{path}',
    displayBasePath: path.join(root, 'packages'),
    // Hides what classes inherit from Node and express-session.
    excludeExternals: true,
    externalPattern: ['**/node_modules/**', '**/keyv/*/event-emitter.*'],
    excludeInternal: true,
    sort: ['source-order'],
    validation: { notExported: false, invalidLink: true },
    logLevel: 'Warn',
    plugin: [markdown.load],
    outputs: [{ name: 'markdown', path: fresh }],
    router: 'manual',
    theme: 'manual',
    useCodeBlocks: true,
    expandObjects: true,
    expandParameters: true,
    tableColumnSettings: {
      hideDefaults: true,
      hideInherited: true,
      hideModifiers: true,
      hideOverrides: true,
      hideSources: true,
    },
  },
  [new TSConfigReader()],
)
const aliases = new Map()
/** The type of each property as its source spells it. */
const annotations = new Map()
app.converter.on(Converter.EVENT_CREATE_DECLARATION, (context, reflection) => {
  if (reflection.kindOf(ReflectionKind.TypeAlias)) aliases.set(reflection, aliasOf(context, reflection))
  if (reflection.kindOf(ReflectionKind.Property))
    annotations.set(
      reflection,
      context.getSymbolFromReflection(reflection)?.valueDeclaration?.type?.getText(),
    )
})
app.renderer.defineRouter('manual', defineRouter(markdown))
app.renderer.defineTheme('manual', defineTheme({ ...typedoc, ...markdown }, aliases))

const project = await app.convert()
if (project === undefined) process.exit(1)
app.validate(project)
restoreAliases()
project.children = modulesByPage(project)
for (const member of project.children.flatMap(uncommentedIn))
  app.logger.warn(`${member.sources?.[0].fileName}: ${member.getFriendlyFullName()} has no comment`)
await app.generateOutputs(project)
if (app.logger.hasErrors() || app.logger.hasWarnings()) {
  console.error('The API reference is incomplete: see above. Every public member needs a comment.')
  process.exitCode = 1
}
if (process.argv.includes('--check')) checkPages()
else if (!app.logger.hasErrors()) {
  for (const name of apiPagesIn(reference)) rmSync(path.join(reference, name))
  cpSync(fresh, reference, { recursive: true })
}

/** Lists the pages that this script writes. The folder also holds the references of the command line, which `npm run fix` keeps. */
function apiPagesIn(folder) {
  return (existsSync(folder) ? readdirSync(folder) : []).filter(
    (name) => name.endsWith('.md') && !name.startsWith('.') && !otherPages.includes(name),
  )
}

function checkPages() {
  const names = new Set([fresh, reference].flatMap(apiPagesIn))
  const outdated = [...names].filter(
    (name) => textOf(path.join(fresh, name)) !== textOf(path.join(reference, name)),
  )
  if (outdated.length === 0) return
  console.error(
    `The API reference in docs/reference is outdated (${outdated.join(', ')}); \`npm run api\` rewrites it`,
  )
  process.exitCode = 1
}

function textOf(file) {
  return existsSync(file) ? readFileSync(file, 'utf8').replaceAll('\r\n', '\n') : undefined
}

/** Moves the exports from the modules of the entry points to a module for each page. */
function modulesByPage(parent) {
  const modules = new Map(
    pages.map((page) => [page, new DeclarationReflection(page.name, ReflectionKind.Module, parent)]),
  )
  for (const [entry, folder] of Object.entries(entries))
    for (const exported of parent.getChildByName([`${folder}/src`]).children) {
      const module = modules.get(pageOf(entry, `${exported.sources[0].fileName}#${exported.name}`))
      if (module === undefined) continue
      exported.parent = module
      module.addChild(exported)
      exported.children = exported.children
        ?.filter(isListed)
        .toSorted((one, other) => rankOf(one) - rankOf(other))
    }
  for (const [{ first }, module] of modules) {
    const rank = ({ name }) => (first.includes(name) ? first.indexOf(name) : first.length)
    module.children.sort((one, other) => rank(one) - rank(other) || one.name.localeCompare(other.name, 'en'))
  }
  return [...modules.values()]
}

/** Gives an optional property the name of its type back: for `StoredClasses | undefined`, the compiler spells the alias out. */
function restoreAliases() {
  for (const [property, annotation] of annotations) {
    const alias = [...aliases.keys()].find(({ name }) => annotation === `${name} | undefined`)
    if (alias && property.flags.isOptional)
      property.type = typedoc.ReferenceType.createResolvedReference(alias.name, alias, project)
  }
}

/** Omits the protocols of `for await` and `await using`, and the constructors of errors that only we throw. */
function isListed(member) {
  if (member.kindOf(ReflectionKind.Constructor))
    return member.signatures.some((signature) => signature.hasComment())
  return !member.name.startsWith('[')
}

/** Makes a table begin with the options that are special to its type, and end with those of every operation. */
function rankOf({ flags, name }) {
  if (!flags.isInherited) return 0
  return ['timeout', 'signal', 'observer'].includes(name) ? 2 : 1
}

/** Returns an alias as its source declares it, with the comments of its fields. A union that is derived from a constant is spelled out. */
function aliasOf(context, reflection) {
  const node = context
    .getSymbolFromReflection(reflection)
    .declarations.find(TypeScript.isTypeAliasDeclaration)
  const { types = [] } = context.checker.getTypeAtLocation(node)
  const isDerived =
    /\btypeof\b/.test(node.type.getText()) && types.length > 0 && types.every((one) => one.isStringLiteral())
  if (!isDerived)
    return { code: node.getText().replaceAll(/^export |readonly (?=\w+\??:)/g, ''), literals: [] }
  const literals = types.map(({ value }) => value).toSorted()
  return {
    code: `type ${reflection.name} =${literals.map((value) => `\n  | '${value}'`).join('')}`,
    literals,
  }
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
function loadTools() {
  const [manifest, stamp] = [path.join(tools, 'package.json'), path.join(tools, 'installed')]
  const wanted = JSON.stringify({ private: true, dependencies: TOOLS })
  if (textOf(stamp) !== wanted) {
    console.error(`installing TypeDoc ${TOOLS.typedoc}`)
    mkdirSync(tools, { recursive: true })
    writeFileSync(manifest, wanted)
    const install = ['install', '--prefix', tools, '--ignore-scripts', '--no-audit', '--no-fund']
    // The tests take the certificates of the registry out of the environment (test.mjs).
    const env = { NODE_EXTRA_CA_CERTS: process.env.REGISTRY_CA_CERTS, ...process.env }
    if (spawnSync('npm', install, { env, stdio: ['ignore', 2, 2] }).status !== 0) {
      console.error('TypeDoc could not be installed. The first run needs the npm registry.')
      process.exit(1)
    }
    writeFileSync(stamp, wanted)
  }
  const { resolve } = createRequire(manifest)
  return Promise.all(
    ['typedoc', 'typedoc-plugin-markdown'].map((name) => import(pathToFileURL(resolve(name)).href)),
  )
}

function writeTsconfig() {
  const file = path.join(tools, 'tsconfig.json')
  const config = {
    extends: path.join(root, 'tsconfig.base.json'),
    compilerOptions: {
      composite: false,
      tsBuildInfoFile: null,
      typeRoots: [path.join(root, 'node_modules/@types')],
    },
    files: entryPoints,
  }
  writeFileSync(file, JSON.stringify(config))
  return file
}
