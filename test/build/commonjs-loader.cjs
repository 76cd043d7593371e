/**
 * Runs Troupe's ES modules where require() cannot load them, as in Jest. Node's own loader would run them outside Jest's sandbox, with
 * another `process.env`, and their results would fail `toStrictEqual` and `instanceof Error`.
 *
 * Each module becomes a function. The build lists the positions of its import and export syntax in index.json, so no parser is needed.
 * This relies on modules without cycles, top-level await or exported variables that change.
 */
// In a user's bundle, this file has lost its name. The guard then throws an error that says what to do.
if (typeof __filename === 'undefined' || !__filename.endsWith('loader.cjs')) require('../base/platform/guard-unbundled.js')

const hostProcess = require('node:vm').runInThisContext('process')
// A test may have mocked these.
const { readFileSync } = hostProcess.getBuiltinModule('fs')
const { join, posix } = hostProcess.getBuiltinModule('path')
const { pathToFileURL } = hostProcess.getBuiltinModule('url')

const read = (file) => readFileSync(join(__dirname, file), 'utf8')
const { modules, packages } = JSON.parse(read('index.json'))
const loaded = new Map()

/** For `{ a, b as c }`, the pairs [a, a] and [b, c]. */
const pairsIn = (list) => [...list.matchAll(/([\w$]+)(?:\s+as\s+([\w$]+))?/g)].map(([, name, alias = name]) => [name, alias])

/** An import statement as declarations. */
function declarationsOf(statement) {
  const [, clause = '', specifier] = /^import(?:(.*)from)?\s*("[^"]*");?$/s.exec(statement)
  const [, defaultName, namespace, list = ''] = /^\s*([\w$]+)?[\s,]*(?:\*\s*as\s+([\w$]+)|\{(.*)\})?\s*$/s.exec(clause)
  const pairs = [...pairsIn(list), ...(defaultName ? [['default', defaultName]] : [])]
  const patterns = [`{${pairs.map((pair) => pair.join(':'))}}`, ...(namespace ? [namespace] : [])]
  return patterns.map((pattern) => `const ${pattern} = $module.namespace(${specifier});`).join('')
}

/** An export statement as properties of an object. */
function propertiesOf(statement) {
  const [, list, specifier] = /^export\s*\{(.*)\}\s*(?:from\s*("[^"]*"))?;?$/s.exec(statement)
  return pairsIn(list).map(([name, alias]) => `${alias}: ${specifier ? `$module.namespace(${specifier}).` : ''}${name}`)
}

/** Line numbers stay the same. */
function asFunction(code, syntax) {
  let [head, body, position] = ['', '', 0]
  const properties = []
  for (const [start, end] of syntax) {
    const text = code.slice(start, end)
    body += code.slice(position, start) + (text === 'import' ? '$module' : `;${text.replace(/.+/g, '')}`)
    position = end
    // esbuild continues a long string on the next line.
    const statement = text.replaceAll('\\\n', '')
    if (text.startsWith('export')) properties.push(...propertiesOf(statement))
    else if (text !== 'import') head += declarationsOf(statement)
  }
  return `(function ($module) {'use strict';${head}${body}${code.slice(position)}\nreturn {${properties}}})`
}

/** Jest's sandbox has no import(), so this file loads itself again through Node's own loader. */
const importOutside = (url) => hostProcess.getBuiltinModule('module').createRequire(__filename)(__filename).nativeImport(url)

function evaluate(file) {
  const url = pathToFileURL(join(__dirname, file)).href
  // biome-ignore lint/security/noGlobalEval: node:vm cannot compile for the sandbox that it is called from
  const compile = (code) => globalThis.eval(`${code}\n//# sourceURL=${url}`)
  const fileOf = (specifier) =>
    specifier.startsWith('.')
      ? posix.relative('/dist/src/commonjs', posix.join('/dist/src/commonjs', file, '..', specifier))
      : packages[specifier]
  const requireHere = (specifier) => (fileOf(specifier) ? load(fileOf(specifier)) : require(specifier))
  if (file.endsWith('.cjs')) {
    const module = { exports: {} }
    const run = compile(`(function (module, exports, require, __dirname) {${read(file)}\n})`)
    run(module, module.exports, requireHere, join(__dirname, file, '..'))
    return module.exports
  }
  const namespace = (specifier) => {
    const exported = requireHere(specifier)
    return fileOf(specifier) in modules || 'default' in exported ? exported : Object.create(exported, { default: { value: exported } })
  }
  const importHere = (specifier) => Promise.resolve(specifier).then(/^(?!node:)\w+:/.test(specifier) ? importOutside : namespace)
  return compile(asFunction(read(file), modules[file]))(Object.assign(importHere, { namespace, meta: { url, require: requireHere } }))
}

/** `file` is relative to this folder. */
function load(file) {
  if (!loaded.has(file)) loaded.set(file, evaluate(file))
  return loaded.get(file)
}

exports.load = load
exports.nativeImport = (url) => import(url)
