// Lays out the pages of the API reference. typedoc-plugin-markdown renders the signatures, tables, comments and links; its own layout
// gives each overload and each return type a heading, which makes the pages several times as long.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { root } from '../steps.mjs'
import { importOf, pages } from './pages.mjs'

const NOTICE =
  '<!-- Generated from the types by `npm run api`. Edit their doc comments instead of this page. -->'
/** Matches a comment's pointer to a page (CONTRIBUTING.md, "Comments"). */
const POINTER = /\b((?:docs|packages)\/[\w/-]+\.md)(?:,\s+"([^"]+)")?/

/** Makes an anchor of a heading, as GitHub does. */
const anchorOf = (heading) =>
  heading
    .toLowerCase()
    .replaceAll(/[^\w\s-]/g, '')
    .replaceAll(/\s+/g, '-')
const paragraphs = (...parts) =>
  parts
    .flat(Infinity)
    .filter(Boolean)
    .map((part) => part.trim())
    .join('\n\n')
const methodsOf = ({ children = [] }) => children.filter((child) => child.signatures !== undefined)
const headingOf = (method) => `${method.parent.name}.${method.name}`

/**
 * Returns a router that gives only headings an anchor, so that links work wherever Markdown is shown. The project's modules must be the
 * `pages`.
 */
export function defineRouter({ ModuleRouter }) {
  return class Router extends ModuleRouter {
    buildPages(project) {
      this.fullUrls.set(project, 'README.md')
      // Several interfaces inherit a method such as `lock`. The first of them describes it, and the others link there.
      const described = new Map()
      for (const page of project.children) {
        const file = `${page.name}.md`
        this.fullUrls.set(page, file)
        for (const exported of page.children) {
          const url = `${file}#${anchorOf(exported.name)}`
          for (const target of [exported, ...(exported.children ?? [])]) this.#place(target, url)
          for (const method of methodsOf(exported)) {
            const [{ fileName, line }] = method.sources
            const source = `${fileName}:${line}`
            if (!described.has(source)) described.set(source, `${file}#${anchorOf(headingOf(method))}`)
            this.#place(method, described.get(source))
          }
        }
      }
      return [project, ...project.children].map((model) => ({
        model,
        url: this.getFullUrl(model),
        kind: 'reflection',
      }))
    }

    relativeUrl(from, to) {
      return this.getFullUrl(to).replace(new RegExp(`^${this.getFullUrl(from)}#`), '#')
    }

    #place(target, url) {
      this.fullUrls.set(target, url)
      this.anchors.set(target, url.split('#')[1])
    }
  }
}

/** Returns the theme. `aliases` has the code and the literals of each type alias. */
export function defineTheme({ MarkdownTheme, ReferenceType, UnionType }, aliases) {
  class Theme extends MarkdownTheme {
    getNavigation() {
      return []
    }

    getRenderContext(event) {
      const context = Object.assign(super.getRenderContext(event), { aliases })
      const { comment, unionType } = context.partials
      context.partials.unionType = (union) =>
        unionType(withAliases(union, event.project))
          .replace(/^\s*\\\|\s*/, '')
          .replaceAll(/\s*\n\s*/g, ' ')
      context.partials.comment = (model, options) =>
        options?.isTableColumn
          ? comment(model, options).replaceAll(/\s*\n- /g, '<br>• ')
          : comment(model, options).replace('**Throws**\n\n', '**Throws** ')
      return context
    }

    render(event) {
      const context = this.getRenderContext(event)
      const text = event.model.isProject() ? indexPage(context, event.model) : topicPage(context, event.model)
      const noise = / +$|<ArrayBufferLike>|\\<`ArrayBufferLike`\\>/gm
      return `${paragraphs(NOTICE, linkPointers(text)).replaceAll(noise, '')}\n`
    }
  }

  /** Restores a name such as `ErrorCode`, which the compiler has replaced with its literals. */
  function withAliases({ types }, project) {
    for (const [alias, { literals }] of aliases) {
      const others = types.filter(({ value }) => !literals.includes(value))
      if (literals.length > 0 && types.length - others.length === literals.length)
        return new UnionType([ReferenceType.createResolvedReference(alias.name, alias, project), ...others])
    }
    return new UnionType(types)
  }

  return Theme
}

function indexPage(context, project) {
  const rows = pages.map(
    (page) => `| [${page.title}](${page.name}.md) | \`${importOf(page)}\` | ${page.covers} |`,
  )
  const exports = project.children.flatMap((page) => page.children)
  return paragraphs(
    '# API reference',
    'These pages describe the functions and types that you can import. For examples, begin with the\n[client guide](../guide/client.md).',
    'A name that ends in `?` is optional. A type without a link belongs to another library or is not\nexported; your editor shows its fields.',
    ['| page | import from | covers |', '|---|---|---|', ...rows].join('\n'),
    'The reference omits what `quorate/node` exports only for the command line and for tests, and the\ninterface between Next.js and its cache handlers.',
    '## All names',
    linksTo(
      context,
      exports.toSorted((one, other) => one.name.localeCompare(other.name, 'en')),
    ),
  )
}

function topicPage(context, { name, children }) {
  const page = pages.find((one) => one.name === name)
  return paragraphs(
    `# ${page.title}`,
    `[API reference](README.md) of \`${importOf(page)}\`: ${page.covers}. The [guide](../guide/${page.guide}.md) has examples.`,
    children.length > 3 && `On this page:\n${linksTo(context, children)}`,
    children.map((exported) => [`## ${exported.name}`, describeExport(context, exported)]),
  )
}

function describeExport(context, exported) {
  if (exported.signatures) return describeSignatures(context, exported)
  const { partials } = context
  const declaration = context.aliases.get(exported)?.code
  const comment = exported.comment && partials.comment(exported.comment)
  if (declaration !== undefined)
    return [codeBlock(declaration), comment, seeAlso(context, declaration, exported)]
  if (exported.type) return [partials.declarationTitle(exported), comment]
  const methods = methodsOf(exported)
  const own = methods.filter((method) => context.router.getAnchor(method) === anchorOf(headingOf(method)))
  const properties = (exported.children ?? []).filter((child) => !methods.includes(child))
  const parameters = (exported.typeParameters ?? []).map(({ name }) => name).filter((name) => name !== 'Time')
  return [
    comment,
    parameters.length > 0 && `Type parameters: \`${parameters.join('`, `')}\`.`,
    (methods.length > 3 || own.length < methods.length) && `Methods:\n${linksTo(context, methods)}`,
    properties.length > 0 && propertiesTable(context, properties),
    own.map((method) => [`### ${headingOf(method)}`, describeSignatures(context, method)]),
  ]
}

function describeSignatures(context, { signatures, comment: shared, parent }) {
  const titles = signatures.map((signature) => context.partials.signatureTitle(signature))
  return [
    signatures.map(({ comment = shared }, index) => [
      titles[index].replace(/;\n```/, '\n```').replaceAll(/^ {3}(?=\S)/gm, '  '),
      comment && context.partials.comment(comment),
    ]),
    seeAlso(context, titles.join(), parent),
  ]
}

function propertiesTable(context, properties) {
  const duration = exportsOf(context).find(({ name }) => name === 'Duration')
  for (const property of properties) property.comment ??= property.getSignature?.comment
  return context.partials
    .propertiesTable(properties)
    .replaceAll(/<a id="[^"]*"><\/a> /g, '')
    // The row of an object already shows the types of its fields, so a field without a comment needs no row.
    .replaceAll(/^\| `\w+\.[^`]+` .* \| - \|\n/gm, '')
    // Every method sets the type parameter `Time` of its options to `Duration`.
    .replaceAll('`Time`', linksTo(context, [duration]))
}

/** Links the exports that a block of code names, because the block can have no links. It skips those that most methods have. */
function seeAlso(context, code, self) {
  const names = [...new Set(code.replaceAll(/\/\*\*.*?\*\/|Duration>|: Key\b/gs, '').match(/\b[A-Z]\w+/g))]
  const named = names.flatMap((name) => exportsOf(context).filter((one) => one.name === name && one !== self))
  return named.length > 0 && `See ${linksTo(context, named).replaceAll('\n', ' ')}.`
}

const exportsOf = (context) => context.page.project.children.flatMap((page) => page.children)
const linksTo = (context, targets) =>
  targets.map((one) => `[\`${one.name}\`](${context.urlTo(one)})`).join(',\n')
const codeBlock = (code) => `\`\`\`ts\n${code}\n\`\`\``

function linkPointers(text) {
  return text.replaceAll(new RegExp(`^\`\`\`.*?^\`\`\`|${POINTER.source}`, 'gms'), (match, file, heading) => {
    if (file === undefined) return match
    const target = file.startsWith('docs/') ? `../${file.slice('docs/'.length)}` : `../../${file}`
    if (heading !== undefined) return `[${heading.replaceAll(/\s+/g, ' ')}](${target}#${anchorOf(heading)})`
    const [, title] = /^# (.+)/m.exec(readFileSync(path.join(root, file), 'utf8'))
    return `[${title}](${target})`
  })
}
