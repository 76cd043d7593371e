/** docs/reference/library.md is generated from the declarations of the package's entry points. UPDATE=1 rewrites it. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import t from 'tap'
import ts from 'typescript'
import { commentOf, type Declaration, exportedValues, sourceFile, typesIn } from './declarations.js'

const root = resolve(import.meta.dirname, '../../..')
const introduction = `# Library

This page is generated from the package's types, which also describe each result. Signatures omit type parameters and overloads.
A plain \`ref\` is an [AnyRef](#anyref), and plain \`options\` are [CallOptions](#calloptions). See also the [guide](../guides/embed.md) and the [error codes](errors.md).`

/** Entry points whose options and results have their own page. */
const entryPages = { 'troupe/actors': 'actors.md', 'troupe/hunt': 'hunt.md' }
/** Types whose fields are on another page. */
const typePages = {
  ClusterOptions: 'configuration.md#options',
  PlanInput: 'chaos-plans.md',
  Store: 'etcd.md',
  FaultInput: 'faults.md',
}
/** Options that mirror a command's flags, by section title. They are listed without their comments. */
const commands = { SimOptions: 'sim', 'NodeOptions of troupe/join': 'join-url' }
/** Options and objects with methods get a section. These lists are the exceptions. */
const included = ['ManifestSource', 'AnyRef', 'ObjectOf', 'Stored', 'Identity', 'ExecResult', 'WebhookServing']
const excluded = ['Clock', 'ClusterMonitor', 'ImageLease']

const entries = Object.entries(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).exports)
  .filter(([, target]) => typeof target !== 'string')
  .map(([path, target]) => ({
    name: `troupe${path.slice(1)}`,
    values: exportedValues(sourceFile(join(root, (target.import ?? target).types.replace(/dist\/(.*)\.d\.ts/, '$1.ts')))),
  }))

const code = (text: string): string => `\`${text}\``
const nameOf = (node: ts.NamedDeclaration): string =>
  node.name.getText() + (node.questionToken || (ts.isParameter(node) && node.initializer) ? '?' : '')

/** The doc comment as Markdown, without the sentences about error codes, which errors.md covers. */
const proseOf = (node: ts.Node): string =>
  commentOf(node)
    .replace(/(?<!\n)\n(?!\n|- )/g, ' ')
    .replace(/(^|(?<=\.) )(Throws|Rejects with) (code )?'[^.]*\.(?= |$)/g, '')
    .replace(/docs\/(\w+\/([\w-]+)\.md(#[\w-]+)?)/g, '[$2](../$1)')
    .trim()

function typeText(node: ts.TypeNode): string {
  if (ts.isTypeLiteralNode(node)) return `{${node.members.map(nameOf).join(', ')}}`
  if (ts.isArrayTypeNode(node) && !ts.isParenthesizedTypeNode(node.elementType)) return `${typeText(node.elementType)}[]`
  if (ts.isTypeOperatorNode(node) && node.operator === ts.SyntaxKind.ReadonlyKeyword) return typeText(node.type)
  if (node.types) {
    const parts = node.types.map(typeText).filter((text) => text !== 'undefined' || !node.parent.questionToken)
    return parts.join(ts.isUnionTypeNode(node) ? ' | ' : ' & ')
  }
  if (!ts.isTypeReferenceNode(node)) return node.getText().replace(/\s+/g, ' ')
  const name = node.typeName.getText()
  const variable = ts.findAncestor(node, (owner) => owner.typeParameters)?.typeParameters.find((one) => one.name.text === name)
  if (variable?.constraint ?? variable?.default) return typeText(variable.constraint ?? variable.default)
  const isGlobal = typesIn(node)[0]?.name.text !== name
  return isGlobal && node.typeArguments ? `${name}<${node.typeArguments.map(typeText).join(', ')}>` : name
}

const functionOf = (node: ts.Node): ts.SignatureDeclaration | undefined =>
  [node, node.initializer, node.members?.find(ts.isConstructorDeclaration)].find((one) => one?.parameters)

const isObvious = (type?: ts.TypeNode): boolean => !type || /^(string|number|boolean|object|AnyRef|CallOptions)$/.test(typeText(type))

function signatureOf(node: ts.NamedDeclaration): string {
  const { parameters, type } = functionOf(node)
  const texts = parameters.map((one) => (isObvious(one.type) ? nameOf(one) : `${nameOf(one)}: ${typeText(one.type)}`))
  return `${ts.isClassDeclaration(node) ? 'new ' : ''}${nameOf(node)}(${texts.join(', ')})${type ? `: ${typeText(type)}` : ''}`
}

const isOptions = (node: Declaration): boolean => /(Options|Query|Abortable)$/.test(node.name.text)
const hasSection = (node: Declaration): boolean =>
  included.includes(node.name.text) ||
  (!excluded.includes(node.name.text) && !typePages[node.name.text] && (isOptions(node) || node.members?.some(ts.isMethodSignature)))

function propertyText(node: ts.PropertySignature): string {
  const isInformative =
    ts.isTypeLiteralNode(node.type) || node.type.types?.some(ts.isLiteralTypeNode) || typesIn(node.type).some(hasSection)
  return isInformative ? `${nameOf(node)}: ${typeText(node.type)}` : nameOf(node)
}

/** The types that the page shows for a declaration, so not those in a function's body or behind an alias. */
function typesUsedBy(node: ts.Node): Declaration[] {
  if (ts.isTypeAliasDeclaration(node)) return []
  const signature = functionOf(node)
  return (signature ? [...signature.parameters, signature.type] : [node]).filter(Boolean).flatMap(typesIn)
}

function linksOf(node: ts.Node): string {
  const names = new Set(typesUsedBy(node).map(({ name }) => name.text))
  return [...names].flatMap((name) => (typePages[name] ? `See [${name}](${typePages[name]}).` : [])).join(' ')
}

function itemOf(node: ts.NamedDeclaration, prose = proseOf(node)): string {
  const text = `${prose} ${linksOf(node)}`.trim()
  return `- ${code(functionOf(node) ? signatureOf(node) : propertyText(node))}${text && `: ${text}`}`
}

function entrySection({ name, values }: (typeof entries)[number]): string[] {
  const isDefault = (node) => ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Default
  const isDescribedHere = (node) => functionOf(node) && entries.find((entry) => entry.values.includes(node)).name === name
  const summaryOf = (node) => proseOf(node).split(/(?<=\.)\s/)[0]
  const items = values
    .filter(isDescribedHere)
    .map((node) => (isDefault(node) ? `Default export. ${summaryOf(node)}` : itemOf(node, summaryOf(node))))
  const others = values.filter((node) => !isDescribedHere(node)).map((node) => code(nameOf(node)))
  return [
    `### ${name}`,
    items.join('\n'),
    others.length > 0 && `Also exports ${others.join(', ')}.`,
    entryPages[name] && `See the [options and results](${entryPages[name]}).`,
  ]
}

function typeSection(node: Declaration, title: string): string[] {
  const bases = node.heritageClauses?.[0].types.map((type) => code(typeText(type)))
  // Of several overloads, the last is the general one.
  const members = [...new Map(node.members?.map((member) => [nameOf(member), member])).values()]
  const command = commands[title]
  const textOf = (member: ts.Node): string => (command ? '' : proseOf(member))
  const bare = members.filter((member) => !functionOf(member) && !textOf(member))
  const summary = [
    proseOf(node),
    bases && `Extends ${bases.join(', ')}.`,
    bare.length > 0 && `Has ${bare.map((member) => code(propertyText(member))).join(', ')}.`,
    command && `See the [flags](cli.md#troupe-${command}).`,
  ]
  const items = members.filter((member) => !bare.includes(member)).map((member) => itemOf(member, textOf(member)))
  return [`### ${title}`, summary.filter(Boolean).join(' '), items.join('\n')]
}

function page(): string {
  const types = new Map<Declaration, string>()
  const visit = (node: Declaration, entry: string): void => {
    for (const type of typesUsedBy(node).filter(hasSection)) {
      if (types.has(type)) continue
      types.set(type, [...types.values()].includes(nameOf(type)) ? `${nameOf(type)} of ${entry}` : nameOf(type))
      visit(type, entry)
    }
  }
  for (const { name, values } of entries) if (!entryPages[name]) for (const value of values.filter(functionOf)) visit(value, name)
  const sections = (belongs) => [...types].filter(([type]) => belongs(type)).flatMap(([type, title]) => typeSection(type, title))
  const isData = (type) => included.includes(nameOf(type))
  const blocks = [
    introduction,
    ['## Entry points', ...entries.flatMap(entrySection)],
    ['## Handles', ...sections((type) => !isOptions(type) && !isData(type))],
    ['## Arguments and results', ...sections(isData)],
    ['## Options', ...sections(isOptions)],
  ]
  return `${blocks.flat().filter(Boolean).join('\n\n')}\n`
}

t.test('the page matches the declarations', async (t) => {
  const path = join(root, 'docs/reference/library.md')
  const expected = page()
  if (process.env['UPDATE']) writeFileSync(path, expected)
  t.equal(readFileSync(path, 'utf8'), expected, 'run with UPDATE=1 to regenerate the page')
})

t.test('every exported function and class has a doc comment', async (t) => {
  for (const { name, values } of entries) t.same(values.filter((node) => functionOf(node) && !commentOf(node)).map(nameOf), [], name)
})
