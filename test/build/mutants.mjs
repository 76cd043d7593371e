/**
 * Builds dist/src/cluster/sim/mutants/patched.mjs, the copy of the simulated components that contains the planted bugs. Each patch of the mutant
 * tables becomes `enabledMutants.has(name) ? faulty : original`. The copy holds only the patched modules and their importers. It imports
 * all others from dist/, so classes such as CodedError exist once. See src/cluster/sim/mutants/README.md.
 */
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { posix, relative, resolve } from 'node:path'
import { build } from 'esbuild'

// import() would first scan the compiler's 9 MB for export names.
const ts = createRequire(import.meta.url)('typescript')

const folder = 'dist/src/cluster/sim/mutants'
const entry = `${folder}/components.js`

const parse = (text) => ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true)
const isPlaceholder = (node) => ts.isIdentifier(node) && node.text.startsWith('$')

function childrenOf(node) {
  const children = []
  node.forEachChild((child) => void children.push(child))
  return children
}

const nodesOf = (node) => [node, ...childrenOf(node).flatMap(nodesOf)]

function parseExpression(text) {
  const { statements, parseDiagnostics } = parse(`async () => (${text})`)
  if (parseDiagnostics.length > 0 || statements.length !== 1) throw new Error(`\`${text}\` is not an expression`)
  return statements[0].expression.body.expression
}

/** Compares two syntax trees, and adds the nodes that placeholders match to `captures`. */
function matches(pattern, node, captures) {
  if (isPlaceholder(pattern)) {
    if (!captures.has(pattern.text)) captures.set(pattern.text, node)
    return captures.get(pattern.text).getText() === node.getText()
  }
  if (pattern.kind !== node.kind || pattern.text !== node.text || pattern.operator !== node.operator) return false
  const [expected, actual] = [childrenOf(pattern), childrenOf(node)]
  return expected.length === actual.length && expected.every((child, at) => matches(child, actual[at], captures))
}

/** The variables and private members that a tree declares or uses. */
function namesIn(root) {
  const isProperty = ({ parent, pos }) =>
    (ts.isPropertyAccessExpression(parent) || ts.isPropertyAssignment(parent)) && parent.name.pos === pos
  return nodesOf(root).filter((node) => ts.isPrivateIdentifier(node) || (ts.isIdentifier(node) && !isProperty(node)))
}

/** Without this check, a renamed variable would crash the mutant, and a test could take the crash for the detection of the bug. */
function checkNames(replace, source, captures) {
  const names = namesIn(parseExpression(replace))
  const declared = names.filter(
    ({ parent, pos }) => (ts.isParameter(parent) || ts.isVariableDeclaration(parent)) && parent.name.pos === pos,
  )
  const known = new Set(['$0', ...captures.keys(), ...[...declared, ...namesIn(source)].map(({ text }) => text)])
  const unknown = names.find(({ text }) => !known.has(text) && !(text in globalThis))
  if (unknown) throw new Error(`the replacement uses \`${unknown.text}\`, which the file does not have`)
}

/** Finds the one expression that a patch replaces. */
function locate(source, { within, find, occurrence, replace }) {
  const pattern = parseExpression(find)
  const scopes = within ? nodesOf(source).filter((node) => ts.isFunctionLike(node) && node.name?.getText() === within) : [source]
  const candidates = scopes.flatMap(nodesOf).map((node) => ({ node, captures: new Map() }))
  const found = candidates.filter(({ node, captures }) => matches(pattern, node, captures))
  const match = occurrence ? found[occurrence - 1] : found.length === 1 && found[0]
  const wanted = occurrence ? `at least ${occurrence} times` : 'once'
  if (!match) throw new Error(`\`${find}\` occurs ${found.length} times${within ? ` in ${within}()` : ''}, but must occur ${wanted}`)
  checkNames(replace, source, match.captures)
  return { ...match, replace }
}

/** Prints a node with the switches of all sites in it. Placeholders keep their own switches, so mutants can be combined. */
function render(node, sites) {
  const { text } = node.getSourceFile()
  const inside = sites.filter((site) => site.node.pos >= node.pos && site.node.end <= node.end)
  let [code, position] = ['', node.getStart()]
  for (const child of inside.length > 0 ? childrenOf(node) : []) {
    code += text.slice(position, child.getStart()) + render(child, inside)
    position = child.end
  }
  code += text.slice(position, node.end)
  const operand = (captured) => (ts.isMemberName(captured) ? captured.text : `(${render(captured, inside)})`)
  for (const { name, replace, captures } of inside.filter((site) => site.node === node)) {
    const faulty = replace.replace(/\$\w+/g, (placeholder) => (placeholder === '$0' ? `(${code})` : operand(captures.get(placeholder))))
    code = `(enabledMutants.has('${name}') ? (${faulty}) : (${code}))`
  }
  return code
}

/** Returns the patched TypeScript by file, and by mutant the reason why a patch does not apply. `read` returns a file's text. */
export function applyPatches(mutants, read) {
  const files = new Map()
  const broken = {}
  for (const { name, patches } of mutants)
    for (const patch of patches)
      try {
        // Printing adds semicolons, so that a statement may start with a parenthesis.
        if (!files.has(patch.file))
          files.set(patch.file, { source: parse(ts.createPrinter({ removeComments: true }).printFile(parse(read(patch.file)))), sites: [] })
        const { source, sites } = files.get(patch.file)
        sites.push({ name, ...locate(source, patch) })
      } catch (error) {
        broken[name] = `Mutant "${name}" does not apply to ${patch.file}: ${error.message}. Update its patch in src/cluster/sim/mutants/.`
      }
  return { patched: new Map([...files].map(([file, { source, sites }]) => [file, render(source, sites)])), broken }
}

/** The given modules and all that import them, directly or not, among the modules that the entry reaches. */
async function withImporters(modules) {
  const options = { entryPoints: [entry], bundle: true, packages: 'external', platform: 'node', format: 'esm', logLevel: 'silent' }
  const { inputs } = (await build({ ...options, metafile: true, write: false })).metafile
  const found = new Set(modules)
  for (const module of found) {
    if (!inputs[module]) throw new Error(`A mutant patches ${module}, which ${entry} does not import`)
    for (const [importer, { imports }] of Object.entries(inputs)) if (imports.some(({ path }) => path === module)) found.add(importer)
  }
  return found
}

/**
 * Returns the text of patched.mjs, and a message for each mutant that does not apply. `compile(file, text)` compiles TypeScript as the
 * build does. Needs the compiled sources in dist/.
 */
export async function bundleMutants(compile) {
  const { mutants } = await import(`../../${folder}/catalog.js`)
  const { patched, broken } = applyPatches(mutants, (file) => readFileSync(file, 'utf8'))
  const sourceOf = new Map([...patched.keys()].map((file) => [`dist/${file.replace(/\.ts$/, '.js')}`, file]))
  const copied = await withImporters(sourceOf.keys())
  const fromRoot = (path) => relative('.', path).replaceAll('\\', '/')
  const shared = new Set()
  const setup = (bundler) => {
    bundler.onResolve({ filter: /./ }, ({ path, resolveDir, kind }) => {
      const module = fromRoot(resolve(resolveDir, path))
      if (copied.has(module)) return { path: resolve(module) }
      const specifier = path.startsWith('.') ? `./${posix.relative(folder, module)}` : path
      if (kind === 'import-statement') shared.add(specifier)
      return { path: specifier, external: true }
    })
    bundler.onLoad({ filter: /./ }, async ({ path }) => {
      const file = sourceOf.get(fromRoot(path))
      return file && { contents: (await compile(file, patched.get(file))).code }
    })
  }
  // CommonJS output can be the body of a function, so every call creates new module instances.
  const plugins = [{ name: 'mutants', setup }]
  const { outputFiles } = await build({ entryPoints: [entry], bundle: true, format: 'cjs', write: false, logLevel: 'silent', plugins })
  const specifiers = [...shared].sort().map((specifier) => JSON.stringify(specifier))
  const code = `${specifiers.map((specifier, at) => `import * as shared${at} from ${specifier};`).join('\n')}
const sharedModules = { ${specifiers.map((specifier, at) => `${specifier}: shared${at}`).join(', ')} };
const broken = ${JSON.stringify(broken)};
function instantiate(enabledMutants) {
const module = {};
const require = (specifier) => sharedModules[specifier];
${outputFiles[0].text}
return module.exports;
}
export { broken, instantiate };
`
  return { code, problems: Object.values(broken) }
}
