/** No logic matches Troupe's own messages, so rewording one changes no behaviour. Use an error code, or a kind and a subject. */
import { readdirSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join, resolve, sep } from 'node:path'
import t from 'tap'
import type { Node } from 'typescript'

// An import would first scan the whole compiler for its exports.
const ts: typeof import('typescript') = createRequire(import.meta.url)('typescript')
const src = resolve(import.meta.dirname, '../../../src')

/** Drivers read the output of other programs, and these layers reproduce the wording of Kubernetes and etcd. */
const unchecked = /(^|\/)drivers\/|^(kubernetes\/(api|why|apiserver)|store\/etcd|base\/machine)\//

/** The other files that match text, by who defines that text. */
const foreign: Readonly<Record<string, readonly string[]>> = {
  Kubernetes: [
    'faults/verdicts/invariants/fault-aftermath.ts',
    'cluster/threads/handle/apply.ts',
    'kubernetes/controllers/certificatesigningrequest-signing/controller.ts',
    'finders/hunt/explore/health.ts',
    'finders/hunt/webhook-errors.ts',
    'kubernetes/node/kubelet/pod-lifecycle.ts',
    'kubernetes/node/kubelet/pod-probes.ts',
    'kubernetes/node/kubelet/pod-worker.ts',
    'kubernetes/node/kubelet/server.ts',
  ],
  "an operator's output and CRDs": [
    'finders/hunt/connection-errors.ts',
    'finders/hunt/cut-off.ts',
    'finders/hunt/explore/changes.ts',
    'finders/hunt/explore/field.ts',
    'finders/hunt/explore/shapes.ts',
    'finders/hunt/explore/values.ts',
    'finders/hunt/search/job-trial.ts',
  ],
  'Linux and V8': ['cluster/join/host.ts', 'study/user-actors/values.ts'],
  'the released formats of trace and coverage files': ['cluster/sim/coverage.ts', 'kernel/trace/viewer/row-text.ts'],
}

const searches = ['startsWith', 'endsWith', 'includes', 'indexOf', 'lastIndexOf', 'split', 'replace', 'replaceAll', 'match', 'search']
const twoWords = /(?<![\\\w])[A-Za-z]{2,}:? [a-z]{2,}/
const oneWord = /(?<![\\\w])[A-Za-z]{3,}[:)]? | [a-z]{3,}/
const message = /(message|reason|description|problem|failure|unmet)(Of\(\w+\))?$/i
/** Parsing is slow, so a file needs a search, an equality or a regular expression with a space in it. */
const candidates = [
  new RegExp(`((${searches.join('|')})\\(|==)\\s*('[^']*|"[^"]*|\`[^\`]*) `),
  /(^|[\s(![])\/(?![/*>])(\\.|[^/\\\n])* .*\//,
]

function literalOf(node: Node | undefined): string {
  if (node && ts.isTemplateExpression(node))
    return [node.head, ...node.templateSpans.map(({ literal }) => literal)].map(({ text }) => text).join('_')
  return node && (ts.isStringLiteralLike(node) || ts.isRegularExpressionLiteral(node)) ? node.text : ''
}

/** A phrase counts in any search or regular expression. A single word, or an equality, counts only beside a name such as `message`. */
function matchesText(node: Node): boolean {
  const isInMessage = (text: Node | undefined, pattern: Node | undefined): boolean =>
    oneWord.test(literalOf(pattern)) && message.test(text?.getText() ?? '')
  if (ts.isRegularExpressionLiteral(node)) return twoWords.test(node.text)
  if (ts.isBinaryExpression(node))
    return /^[!=]==$/.test(ts.tokenToString(node.operatorToken.kind) ?? '') && isInMessage(node.left, node.right)
  if (!ts.isCallExpression(node) || !ts.isPropertyAccessExpression(node.expression)) return false
  const [{ expression: receiver, name }, [argument]] = [node.expression, node.arguments]
  if (name.text === 'test' || name.text === 'exec') return isInMessage(argument, receiver)
  return searches.includes(name.text) && (twoWords.test(literalOf(argument)) || isInMessage(receiver, argument))
}

function matchesIn(file: string, text: string): string[] {
  if (!candidates.some((pattern) => pattern.test(text))) return []
  const found: string[] = []
  const visit = (node: Node): void => void (matchesText(node) ? found.push(`${file}: ${node.getText()}`) : ts.forEachChild(node, visit))
  visit(ts.createSourceFile(file, text, { languageVersion: ts.ScriptTarget.Latest, jsDocParsingMode: ts.JSDocParsingMode.ParseNone }, true))
  return found
}

t.test('it tells a match of a message from other uses of text', async (t) => {
  for (const code of [
    "line.startsWith('Cannot inject')",
    "message.startsWith('Job ')",
    'const pattern = /started a real timer/',
    '/^Process (?!started)/.test(entry.message)',
    "messageOf(error) === 'it died'",
  ])
    t.equal(matchesIn('planted.ts', code).length, 1, code)
  for (const code of ["new Error('Cannot inject')", "id.startsWith('Pod ')", "reason === 'Evicted'", "message.split('; ')"])
    t.same(matchesIn('planted.ts', code), [], code)
})

t.test('only text that others define is matched', async (t) => {
  const read = (file: string): string[] => matchesIn(file, readFileSync(join(src, file), 'utf8'))
  const listed = Object.values(foreign).flat()
  const files = readdirSync(src, { recursive: true }).map((file) => String(file).replaceAll(sep, '/'))
  t.same(files.filter((file) => /\.tsx?$/.test(file) && !unchecked.test(file) && !listed.includes(file)).flatMap(read), [])
  t.same(
    listed.filter((file) => read(file).length === 0),
    [],
    'every listed file still needs its entry',
  )
})
