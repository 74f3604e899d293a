// The fields of `-o json` and of the reports over HTTP. They come from the types of the values that the code prints, and their words from
// the doc comments of those fields.
import path from 'node:path'
import * as ast from 'typescript/ast'
import { type Checker, type Project, type Type, TypeFlags } from 'typescript/sync'
import { reportPaths } from '../../packages/server/src/operator-port/reports.ts'
import { code } from './markdown.ts'
import { commentOf, nodesIn } from './sources.ts'

interface Field {
  readonly name: string
  /** Where it is declared; empty for a field of a mapped type. Objects with the same declarations are listed once. */
  readonly origin: string
  readonly comment: string
  readonly isOptional: boolean
  readonly isArray: boolean
  /** Its possible values, if those are a few strings. */
  readonly values: readonly string[]
  readonly fields: readonly Field[]
}

interface Answer {
  readonly name: string
  readonly isArray: boolean
  readonly types: readonly Type[]
}

/** Types whose fields are not listed: bytes, the input of `cache.admin.apply`, and a dump for debugging. */
const opaque = new Set(['Uint8Array', 'PlanChange', 'RaftImage'])
/** Above this, the values of a string or the keys of a record are a vocabulary with its own page, such as the error codes. */
const NAMES_MAX = 8

/** These answers come first, because others repeat their fields. */
const leading = ['status', 'rebalance, node, shard']

/** Returns a section for each answer. `order` has the names of the commands. */
export function jsonSections(project: Project, order: readonly string[]): string {
  const answers = project.program
    .getSourceFileNames()
    .filter((file) => /\/packages\/(?:cli|inspection|server)\/src\//.test(file))
    .toSorted()
    .flatMap((file) => answersIn(project, file))
  // Sections are sorted by the first word of their name. "--wait, --watch", "GET /events" and "a failure" come after the commands.
  const places = [...leading, ...order, '--wait', 'GET', 'a']
  const place = (name: string): number =>
    places.indexOf(leading.includes(name) ? name : (name.split(/[ ,]/)[0] ?? ''))
  const names = [...new Set(answers.map(({ name }) => name))].toSorted(
    (one, other) => place(one) - place(other) || one.length - other.length,
  )
  for (const route of reportPaths)
    if (!names.some((name) => name.endsWith(`GET ${route}`)))
      throw new Error(`no answer has the tag "@json GET ${route}"`)
  const listed: Listed[] = []
  const sections = names.map((name) => {
    const same = answers.filter((answer) => answer.name === name)
    const fields = fieldsOf(
      project.checker,
      same.flatMap(({ types }) => types),
    )
    if (fields.length === 0) throw new Error(`the type of the answer of "${name}" names no fields`)
    const lead = same.every(({ isArray }) => isArray) ? ['An array of:', ''] : []
    return [`### ${name}`, '', ...lead, ...items(fields, { answer: name, path: [] }, listed)].join('\n')
  })
  return sections.join('\n\n')
}

/** Finds the calls that print JSON. An answer is named by the tag `@json NAME` on the code around the call, or else by its file. */
function answersIn(project: Project, file: string): Answer[] {
  const { checker } = project
  return nodesIn(project, file, ast.isCallExpression).flatMap((call) => {
    const callee = call.expression.getText()
    const argument = call.arguments.at(-1)
    if (argument === undefined || !['printOne', 'printList', 'toJson', 'JSON.stringify'].includes(callee))
      return []
    const tag = tagAround(call)
    // `JSON.stringify` has many other uses, and these two files only pass on what commands give them.
    if (
      tag === null &&
      (callee === 'JSON.stringify' || ['output.ts', 'entry-text.ts'].includes(path.basename(file)))
    )
      return []
    if (tag === null && path.basename(path.dirname(file)) !== 'commands')
      throw new Error(`${file} prints JSON: name the answer with a tag @json`)
    const given = checker.getTypeAtLocation(argument)
    const record = given && checker.getPropertyOfType(given, callee === 'printList' ? 'records' : 'record')
    const type = callee.startsWith('print') ? record && checker.getTypeOfSymbol(record) : given
    if (type === undefined) throw new Error(`${file}: cannot tell the type that ${callee} prints`)
    return [
      {
        name: tag ?? path.basename(file, '.ts'),
        isArray: callee === 'printList',
        types: variantsOf(checker, type),
      },
    ]
  })
}

function tagAround(node: ast.Node): string | null {
  if (ast.isSourceFile(node)) return null
  return /@json (.+)$/.exec(commentOf(node))?.[1] ?? tagAround(node.parent)
}

const alternativesOf = (type: Type): readonly Type[] => (type.isUnionType() ? type.getTypes() : [type])

/** Returns the types that a value or, in an array, its items may have. */
function variantsOf(checker: Checker, type: Type): Type[] {
  return alternativesOf(type).flatMap((one) =>
    one.isTypeReference() && checker.isArrayLikeType(one)
      ? checker.getTypeArguments(one).flatMap((item) => variantsOf(checker, item))
      : [one],
  )
}

/** Merges the fields of all variants. The largest variant gives the order, and is the usual one: a field that it lacks is optional. */
function fieldsOf(checker: Checker, variants: readonly Type[]): Field[] {
  const objects = variants
    .filter(
      (type) =>
        (type.isObjectType() || type.isIntersectionType()) && !opaque.has(type.getSymbol()?.name ?? ''),
    )
    .map((type) => checker.getPropertiesOfType(type))
    .filter(
      (symbols) => symbols.length <= NAMES_MAX || symbols.some(({ declarations }) => declarations.length > 0),
    )
    .toSorted((one, other) => other.length - one.length)
  return [...new Set(objects.flat().map(({ name }) => name))].map((name) => {
    const symbols = objects.flat().filter((symbol) => symbol.name === name)
    const types = symbols.flatMap((symbol) => checker.getTypeOfSymbol(symbol) ?? [])
    const alternatives = types.flatMap(alternativesOf)
    const inner = types.flatMap((type) => variantsOf(checker, type))
    const values = [...new Set(inner.flatMap((type) => (type.isStringLiteralType() ? [type.value] : [])))]
    const declarations = symbols.flatMap((symbol) => symbol.declarations)
    const comments = declarations.flatMap((handle) => handle.resolve() ?? []).map(commentOf)
    return {
      name,
      origin: declarations[0] === undefined ? '' : `${declarations[0].path} ${declarations[0].index}`,
      comment: comments.find((comment) => comment !== '') ?? '',
      isOptional:
        !objects[0]?.some((symbol) => symbol.name === name) ||
        alternatives.some(({ flags }) => flags & TypeFlags.Undefined),
      isArray: alternatives.some((type) => checker.isArrayType(type)),
      values: values.length > 1 && values.length <= NAMES_MAX ? values : [],
      fields: fieldsOf(checker, inner),
    }
  })
}

interface Place {
  readonly answer: string
  readonly path: readonly string[]
}

interface Listed extends Place {
  readonly origins: readonly string[]
}

/** Returns the items of a list: first the fields that need no words, then one item for each of the others. */
function items(fields: readonly Field[], place: Place, listed: Listed[]): string[] {
  const origins = fields.map(({ origin }) => origin)
  const earlier = listed.find((one) => one.origins.every((origin) => origins.includes(origin)))
  if (fields.length > 1 && !origins.includes('')) listed.push({ ...place, origins })
  const own = fields.filter(({ origin }) => !earlier?.origins.includes(origin))
  const plain = own.filter((field) => wordsOf(field) === '' && field.fields.length === 0)
  return [
    ...(earlier === undefined ? [] : [`* the fields of ${linkTo(earlier, place)}`]),
    ...(plain.length === 0 ? [] : [`* ${plain.map(nameOf).join(', ')}`]),
    ...own
      .filter((field) => !plain.includes(field))
      .flatMap((field) => {
        const words = wordsOf(field)
        const inner = items(field.fields, { ...place, path: [...place.path, field.name] }, listed)
        if (words === '' && inner.length === 1) return [`* ${nameOf(field)} with ${inner.join().slice(2)}`]
        return [`* ${nameOf(field)}${words === '' ? '' : `: ${words}`}`, ...inner.map((item) => `  ${item}`)]
      }),
  ]
}

const nameOf = ({ name, isArray, isOptional }: Field): string =>
  code(`${name}${isArray ? '[]' : ''}${isOptional ? '?' : ''}`)

/** Returns the comment of a field, and the values that the comment does not name. */
function wordsOf({ comment, values }: Field): string {
  const unnamed = values.map(code).filter((value) => !comment.includes(value))
  if (unnamed.length === 0) return comment
  return comment === '' ? unnamed.join(', ') : `${comment} Also ${unnamed.join(', ')}.`
}

function linkTo({ answer, path: fields }: Place, from: Place): string {
  const anchor = answer
    .toLowerCase()
    .replaceAll(/[^\w -]/g, '')
    .replaceAll(' ', '-')
  const link = `[${answer}](#${anchor})`
  if (fields.length === 0) return link
  return `${code(fields.join('.'))}${answer === from.answer ? '' : ` in ${link}`}`
}
